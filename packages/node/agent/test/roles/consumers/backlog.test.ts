/** Goal: the offer to a consumer that returns repeats nothing and skips nothing without saying so. */
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, index, nodeId } from '@hivemind/base'
import { type ConsumerSpec, fenceOf } from '@hivemind/control'
import t from 'tap'
import { type BacklogNode, findBacklogs } from '../../../src/roles/consumers/backlog.ts'
import { MANIFEST } from '../../http/fixtures/applied.ts'
import { MemoryLog } from './memory-log.ts'

const member = nodeId('a')
const specOf = (name: string, ...events: string[]): ConsumerSpec => ({ name, events, from: 'now', resumes: false })
const ORDERS = specOf('orders', 'sold', 'refunded')

function makeRole() {
  const log = new MemoryLog(false, ORDERS)
  const role = () => log.control.roles.get('ledger') ?? t.fail()
  log.write('upgrade-finished', { release: '0.1.8' })
  log.write('role-granted', { role: 'ledger', member, replaces: '', after: index(2) })
  const node = { self: { id: member }, control: () => log.control, events: log, appliedIndex: log.applied }
  return {
    log,
    release(...consumes: ConsumerSpec[]): void {
      const source = { type: 'path', at: '/r' } as const
      const from = Object(role()).revision
      log.write('role-enabled', { ...MANIFEST, role: 'ledger', source, members: [], from, consumes })
    },
    /** Record that a consumer has applied that event, and read the log to its end. */
    async pass(consumer: string, applied: number | null): Promise<void> {
      const { movedIndex = index(0) } = log.control.consumers.get(`ledger/${consumer}/`) ?? {}
      const holder = { role: 'ledger', consumer, member, fence: fenceOf(log.control, 'ledger', member) ?? index(0) }
      const position = applied === null ? null : await log.positionAt(index(applied))
      log.write('consumer-checkpointed', { ...holder, applied: position, scanned: log.applied.value, movedIndex })
    },
    async backlog(events: string[] = []) {
      const question = { role: 'ledger', holders: 1, consumers: [{ name: 'orders', events }] }
      return (await findBacklogs(node as unknown as BacklogNode, question, []))[0]
    }
  }
}

t.test('the offer follows the work of an earlier successor, although the last one got no event', async t => {
  const { log, release, pass, backlog } = makeRole()
  release(specOf('charges', 'sold', 'refunded'))
  const sold = log.append('sold')
  await pass('charges', sold)
  release(specOf('fees', 'sold', 'refunded'))
  await pass('fees', null)
  release(ORDERS)
  t.strictSame((await backlog())?.wait, { error: `charges has replaced it up to entry ${sold}`, offer: sold + 1 })
})

t.test('the offer names what a stuck half of a split has left, and what a crash may repeat', async t => {
  const { log, release, pass, backlog } = makeRole()
  release(specOf('refunds', 'refunded'), specOf('charges', 'sold'))
  const [refunded, sold] = [log.append('refunded'), log.append('sold')]
  await pass('charges', sold)
  const late = log.append('sold')
  release(ORDERS)
  const error =
    `charges has replaced it up to entry ${sold}; at least 1 event (entry ${late}) may be repeated, if that work ` +
    `was interrupted; at least 1 event (entry ${refunded}) before that stay unread`
  t.strictSame((await backlog())?.wait, { error, offer: sold + 1 })
})

t.test('the offer begins with the events that a rename has skipped, as long as the log has them', async t => {
  const { log, release, pass, backlog } = makeRole()
  const skipped = log.append('sold')
  release(specOf('charges', 'sold', 'refunded'))
  const sold = log.append('sold')
  await pass('charges', sold)
  release(ORDERS)
  t.hasStrict((await backlog())?.wait, { unreadFrom: skipped, offer: sold + 1 })
  log.compactedThrough = skipped
  t.strictSame(Object.keys((await backlog())?.wait ?? {}), ['error', 'offer'])
})

t.test('the offer names the types that no successor has read', async t => {
  const { log, release, pass, backlog } = makeRole()
  release(specOf('charges', 'sold'))
  await pass('charges', log.append('sold'))
  release(ORDERS)
  t.match((await backlog())?.wait?.error, /; nobody has read refunded since entry 2$/)
})

t.test('a backlog that was compacted is still named', async t => {
  const { log, backlog } = makeRole()
  log.compactedThrough = log.append('sold')
  t.strictSame((await backlog(['sold']))?.unread, { count: 0, first: 3, last: log.compactedThrough })
})

t.test('entries that only a silent voter may have are named without a count', async t => {
  const { log, release, backlog } = makeRole()
  log.append('sold')
  release(specOf('charges', 'sold'))
  log.read = () => Promise.reject(new HivemindError(errorOf('HIVE_API_NOT_KNOWN', 'not every voter answers')))
  t.strictSame((await backlog())?.skipped, { count: 0, first: 3, last: log.applied.value })
})
