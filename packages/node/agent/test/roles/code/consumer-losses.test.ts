/** Goal: a version is refused if events would lose their reader, and passes if a successor takes them over. */
import { lossId } from '@hivemind/base'
import type { ConsumerSpec } from '@hivemind/control'
import t from 'tap'
import { consumerLosses, holdersError, planChange, reshapingError } from '../../../src/roles/code/consumer-losses.ts'
import { MANIFEST } from '../../http/fixtures/applied.ts'
import { MemoryLog } from '../consumers/memory-log.ts'

const STORE = { resumes: true, rechecks: true, startsEmpty: true } as const

/** @param text - the name and the types */
function spec(text: string, more: Partial<ConsumerSpec> = {}): ConsumerSpec {
  const [name = '', ...events] = text.split(' ')
  return { name, events, from: 'now', resumes: false, ...more }
}

const BOOKS = spec('books paid refunded', STORE)
const MAIL = spec('mail paid')

const version = (role: string, consumes: readonly ConsumerSpec[], from = 0) =>
  ({ ...MANIFEST, role, source: { type: 'path', at: '/r' }, members: [], from, consumes }) as const

function shop(): MemoryLog {
  const log = new MemoryLog(false)
  log.write('upgrade-finished', { release: '0.1.9' })
  log.write('role-enabled', version('shop', [BOOKS, MAIL]))
  return log
}

function lossesOf(log: MemoryLog, role: string, consumes: ConsumerSpec[], stuck: string[] = []): string[] {
  const plans = planChange(log.control, version(role, consumes))
  return consumerLosses(log.control, plans, { settlesDebts: true, stuck }).map(lossId)
}

const CASES: ReadonlyArray<readonly [string, ConsumerSpec[], ...losses: string[]]> = [
  ['a rename', [BOOKS, spec('receipts paid')]],
  ['a split by type', [spec('books paid', STORE), spec('refunds refunded', STORE), MAIL]],
  ['a merge that names its part', [{ ...BOOKS, formerly: 'shop/mail' }]],
  ['a removal beside a reader of the same type', [BOOKS], 'skips:shop/mail'],
  ['a type that is taken away', [spec('books paid', STORE), MAIL], 'skips:shop/books'],
  [
    'a rename that takes a type away',
    [spec('ledger paid', { ...STORE, formerly: 'shop/books' }), MAIL],
    'skips:shop/books'
  ],
  ['leaving a store', [spec('books paid refunded'), MAIL], 'repeats:shop/books']
]

for (const [change, consumes, ...losses] of CASES) {
  t.test(`${change} ${losses.length === 0 ? 'passes' : 'is refused'}`, async t => {
    t.strictSame(lossesOf(shop(), 'shop', consumes), losses)
  })
}

t.test('a consumer can be removed once its successor in another role is released', async t => {
  const log = shop()
  log.write('role-enabled', version('post', [{ ...MAIL, formerly: 'shop/mail' }]))
  t.strictSame(lossesOf(log, 'shop', [BOOKS]), [])
})

t.test('the namesake of a disabled consumer must say where it starts', async t => {
  const log = shop()
  t.strictSame(lossesOf(log, 'post', [MAIL]), [])
  log.write('role-disabled', { role: 'shop', from: 1 })
  const variants: Array<Partial<ConsumerSpec>> = [
    {},
    { formerly: 'shop/mial' },
    { formerly: 'shop/mail' },
    { from: 'oldest' }
  ]
  t.strictSame(
    variants.map(more => lossesOf(log, 'post', [{ ...MAIL, ...more }])),
    [['skips:post/mail'], ['skips:post/mail'], [], []]
  )
})

t.test('a type that a rollback has taken away must be read again, or be dropped', async t => {
  const log = shop()
  const earlier = [spec('books paid', STORE), MAIL]
  log.write('role-enabled', version('shop', earlier, 1))
  t.strictSame([lossesOf(log, 'shop', earlier), lossesOf(log, 'shop', [BOOKS, MAIL])], [['skips:shop/books'], []])
  log.write('role-enabled', { ...version('shop', earlier, 2), drops: ['books'] })
  t.strictSame(lossesOf(log, 'shop', earlier), [])
})

t.test('a stuck consumer can be renamed, but neither be merged nor be split without formerly', async t => {
  const log = shop()
  const errorOf = (...consumes: ConsumerSpec[]) =>
    reshapingError(planChange(log.control, version('shop', consumes)), ['mail'])
  t.equal(errorOf(BOOKS, spec('receipts paid')), null)
  t.match(errorOf({ ...BOOKS, formerly: 'shop/mail' }), { message: 'mail of shop is stuck' })
  t.strictSame(lossesOf(log, 'shop', [BOOKS, MAIL, spec('sms paid')], ['mail']), ['skips:shop/mail'])
  t.strictSame(lossesOf(log, 'shop', [BOOKS, MAIL, spec('sms paid', { formerly: 'shop/mail' })], ['mail']), [])
})

t.test('the parts of a split keep their names until they have taken over', async t => {
  const log = shop()
  const sms = spec('sms paid', { formerly: 'shop/mail' })
  log.write('role-enabled', version('shop', [BOOKS, MAIL, sms], 1))
  const plans = planChange(log.control, version('shop', [BOOKS, spec('post paid'), sms]))
  t.match(reshapingError(plans, []), { message: 'sms of shop has not yet taken over' })
})

t.test('formerly joins no roles with different holders', async t => {
  const next = version('post', [{ ...MAIL, formerly: 'shop/mail' }])
  t.equal(holdersError(shop().control, next), null)
  t.match(holdersError(shop().control, { ...next, holders: 0 }), { code: 'HIVE_CONSUMER_POSITION' })
})
