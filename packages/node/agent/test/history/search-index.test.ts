/** The search index finds what a scan would, reads few blocks, and names removals. Uses a real log and database. */
import { index, term } from '@hivemind/base'
import type { Envelope } from '@hivemind/control'
import type { AppliedRow } from '@hivemind/kernel'
import { encodeEnvelope } from '@hivemind/wire'
import t from 'tap'
import { LogIndexes } from '../../src/history/log-indexes.ts'
import { BLOCK_ENTRIES, type Search, SearchIndex } from '../../src/history/search-index.ts'
import { append, eventEnvelope, newDb, newWal, type Test } from '../fixtures/disk.ts'

const END = 5 * BLOCK_ENTRIES + 50
const ANN = 'person:ann@b via role:accounts@a'
const spec = { definition: {}, tags: {}, parent: '', keys: [] }
const byRole = (type: string, body: object): Partial<Envelope> => ({
  type: 'role-wrote',
  actor: ANN,
  body: { role: 'accounts', member: 'a', fence: 1, fact: { type, body } }
})
const WRITES: Readonly<Record<number, Partial<Envelope>>> = {
  5: byRole('resource-created', { ...spec, id: 'R1', kind: 'user', name: 'ada' }),
  6: { type: 'resource-created', body: { ...spec, id: 'R2', kind: 'shelf', name: 'left', parent: 'R1' } },
  [BLOCK_ENTRIES]: byRole('resource-changed', { ...spec, id: 'R1', from: 1, name: 'ada' }),
  2000: eventEnvelope('shop.ordered'),
  2001: byRole('event-appended', { event: 'shop.ordered', payload: null }),
  2002: { body: { event: 'other', payload: 'shop.ordered' } },
  3000: { body: { event: 'large', payload: ['inside', 'x'.repeat(20_000)] } },
  3500: { body: { event: 'other', payload: { key: ['say "hi"', 'C:\\', 'Zoë', '\ud800', 'after'] } } },
  3600: { ...eventEnvelope('foreign'), actor: 'person:zoë' },
  4000: byRole('resource-removed', { id: 'R1', from: 2 }),
  [END]: byRole('resource-removed', { id: 'R0', from: 1 })
}
const envelopeAt = (at: number): Envelope => ({ ...eventEnvelope('other'), ...WRITES[at] })

/** A log as an older release has left it, without any index. */
async function made(t: Test) {
  const wal = await newWal(t)
  const db = await newDb(t)
  for (let first = 1; first <= END; first += 200) {
    await append(
      wal,
      Array.from({ length: Math.min(200, END - first + 1) }, (_, at) => ({
        index: index(first + at),
        term: term(1),
        kind: 'command',
        payload: encodeEnvelope(envelopeAt(first + at))
      }))
    )
  }
  return { wal, db }
}

/** All pages of a search. */
async function find(searchIndex: SearchIndex, given: Partial<Search>): Promise<string> {
  const search = {
    actor: '',
    object: '',
    event: '',
    ids: new Set<string>(),
    from: 1,
    end: END,
    limit: 100,
    isLate: () => false
  }
  const lines: string[] = []
  for (let through: number | null = END; through !== null;) {
    const { found, next } = await searchIndex.find({ ...search, ...given, through })
    lines.push(...found.map(({ index: at, resource }) => `${at} ${resource?.kind}/${resource?.name}`))
    through = next
  }
  return lines.join(', ')
}

const NO_STATE = { control: () => ({ resources: new Map() }), namesSaved: async () => {} }
const ADA = '4000 user/ada, 1024 user/ada, 6 shelf/left, 5 user/ada'

t.test('an old log gets an index, in pages of any size', async t => {
  for (const paging of [{}, { limit: 1 }, { isLate: () => true }]) {
    const searchIndex = new SearchIndex({ ...(await made(t)), ...NO_STATE })
    t.equal(await find(searchIndex, { ...paging, object: 'ada', from: 3000 }), '4000 user/ada')
    for (const object of ['ada', 'user/ada', 'R1']) t.equal(await find(searchIndex, { ...paging, object }), ADA)
    t.equal(
      await find(searchIndex, { ...paging, actor: 'person:ann' }),
      `${END} /, 4000 user/ada, 2001 undefined/undefined, 1024 user/ada, 5 user/ada`
    )
    t.equal(
      await find(searchIndex, { ...paging, actor: 'role:accounts', object: 'user/ada', from: 3000 }),
      '4000 user/ada'
    )
    t.equal(await find(searchIndex, { ...paging, actor: 'role:account' }), '')
    t.equal(await find(searchIndex, { ...paging, actor: 'ann', object: 'left' }), '')
  }
})

t.test('a search for events finds those of clients and roles, and no payload that names the type', async t => {
  const searchIndex = new SearchIndex({ ...(await made(t)), ...NO_STATE })
  const indexes = async (search: Partial<Search>) =>
    (await find(searchIndex, search)).replaceAll(/ undefined\S+?(?=,|$)/g, '')
  t.equal(await indexes({ event: 'shop.ordered' }), '2001, 2000')
  t.equal(await indexes({ event: 'shop.ordered' }), '2001, 2000', 'also from the summaries')
  t.equal(await indexes({ event: '*', from: END - 2 }), `${END - 1}, ${END - 2}`)
})

t.test('a later search reads only the blocks that may match, and the last one', async t => {
  const { wal, db } = await made(t)
  const blocks = new Set<number>()
  const read: typeof wal.read = async (from, ...rest) => {
    blocks.add(Math.floor((from - 1) / BLOCK_ENTRIES))
    return await wal.read(from, ...rest)
  }
  const searchIndex = new SearchIndex({ db, wal: { first: () => wal.first(), read }, ...NO_STATE })
  await find(searchIndex, { actor: 'nobody' })
  blocks.clear()
  t.equal(await find(searchIndex, { object: 'ada' }), ADA)
  t.same([...blocks], [5, 3, 0])
})

t.test('a removal keeps its name when the creation is compacted, and the index shrinks with the log', async t => {
  const { wal, db } = await made(t)
  const resources = new Map([['R0', { kind: 'user', name: 'bob' }]]) as never
  const indexes = new LogIndexes({ wal, db, log: { warn: t.fail } as never, kernel: { control: { resources } } })
  await find(indexes.search, { actor: 'nobody', end: END - 1 })
  t.ok((await wal.dropBefore(index(3000))) > 2 * BLOCK_ENTRIES)
  ;(resources as Map<string, unknown>).clear()
  const outcome = { error: null, repeats: null }
  indexes.add([{ entry: { index: index(END) }, envelope: envelopeAt(END), outcome } as AppliedRow])
  t.equal(await find(indexes.search, { object: 'user/bob' }), `${END} user/bob`)
  t.equal(await find(indexes.search, { object: 'ada' }), '4000 user/ada')
  t.equal(await db.blockSummary(2 * BLOCK_ENTRIES), null)
  t.same([...(await db.resourceNames(['R1', 'R2'])).keys()], ['R1'])
  await indexes.stop()
})

t.test('a search for events leaves no summary that hides the texts of a large payload', async t => {
  const searchIndex = new SearchIndex({ ...(await made(t)), ...NO_STATE })
  t.equal(await find(searchIndex, { event: 'large' }), '3000 undefined/undefined')
  t.equal(await find(searchIndex, { object: 'inside' }), '3000 undefined/undefined')
})

t.test('a summary has every text of an event, however its JSON spells it', async t => {
  const searchIndex = new SearchIndex({ ...(await made(t)), ...NO_STATE })
  for (const object of ['say "hi"', 'C:\\', 'Zoë', '\ud800', 'after'])
    t.equal(await find(searchIndex, { object }), '3500 undefined/undefined', object)
  t.equal(await find(searchIndex, { actor: 'zoë', event: 'foreign' }), '3600 undefined/undefined')
})

t.test('a filter by type skips the complete blocks that lack the type, without reading them again', async t => {
  const { wal, db } = await made(t)
  let reads = 0
  const read: typeof wal.read = async (...given) => {
    reads++
    return await wal.read(...given)
  }
  const searchIndex = new SearchIndex({ db, wal: { first: () => wal.first(), read }, ...NO_STATE })
  const skip = (type: string, from: number, through = END) =>
    searchIndex.skipToType(type, from, through, END, () => false)
  t.equal(await skip('unknown', 1), 5 * BLOCK_ENTRIES + 1)
  reads = 0
  t.equal(await skip('shop.ordered', 1), BLOCK_ENTRIES + 1)
  t.equal(await skip('shop.ordered', 1500), 1500)
  t.equal(await skip('shop.ordered', 3000, 4000), 4001)
  t.equal(await skip('resource-created', 3), 3)
  t.equal(await skip('role-wrote', 1500), 3 * BLOCK_ENTRIES + 1)
  t.equal(reads, 0)
})
