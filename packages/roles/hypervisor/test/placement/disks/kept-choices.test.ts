/** Which kept disks `vm adopt` and `vm discard` take when another node has a copy, or shares the storage. */
import { volumeDefinition } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import t from 'tap'
import { role as placement } from '../../../src/placement/index.ts'
import { GUESTS, HYPERVISORS } from '../../../src/shared/facts.ts'
import { type KeptFact, savedFacts } from '../../../src/shared/kept.ts'

type Facts = Readonly<Record<string, unknown>>

const row = (id: string, name: string, parent: string, more: object = {}): ResourceRow => ({
  id,
  kind: 'vm',
  name,
  parent,
  tags: {},
  keys: [],
  version: 1,
  definition: { driver: 'container', installed: true, install: 1, placed: 1, made: 1, ...more }
})
const db = row('V1', 'db', 'B')
const stopped = { state: 'stopped', install: 1 }

function kept(saved: ResourceRow, more: Partial<KeptFact> = {}): Facts {
  const { id, name } = saved
  const fact = { id, name, why: '', install: 1, origin: 0, run: null, isShared: false, addresses: [], deleteAt: 0 }
  const parts = Object.fromEntries(savedFacts({ row: saved, needs: [] }))
  return { [id.toLowerCase()]: { state: 'unknown', kept: { ...fact, ...more } }, ...parts }
}

/** @param said - by the nodes A and B; null for one that is unreachable. @returns a dry run of a command */
function cluster(resources: readonly ResourceRow[], said: Record<'A' | 'B', Facts | null>) {
  const log = harness(placement, { self: { id: 'A', name: 'a' }, secrets: {} })
  const nodes = Object.entries(said)
  log
    .apply({
      resources,
      members: nodes.map(([id, facts]) => ({
        id,
        name: id.toLowerCase(),
        addresses: [],
        reachable: facts !== null,
        publishes: [HYPERVISORS]
      })),
      feeds: nodes.map(([origin, facts]) => ({ topic: GUESTS, origin, boot: 1, seq: 1, at: 0, facts: facts ?? {} }))
    })
    .grant()
  t.teardown(async () => await log.revoke('stopping'))
  return async (command: string, input: object, noun = 'vm') =>
    await log.ask(`${noun}-${command}`, input, { dryRun: command !== 'disks' })
}

t.test('among several kept disks of one name, the list marks those to which --undo returns', async t => {
  const replaced = { set: 'abcdef012345', at: 1_000, ids: ['V2', 'V1'], last: { id: 'V2', node: 'B', fields: {} } }
  const A = kept(db, { why: 'replaced' })
  const B = kept(row('V2', 'db', 'B'), { why: 'replaced' })
  t.match(await cluster([row('V3', 'db', 'A', { replaced })], { A, B })('disks', {}), [
    { id: 'V1', why: /^replaced$/ },
    { id: 'V2', why: 'replaced at 1970-01-01T00:00:01.000Z, and --undo returns to them' }
  ])
})

t.test('the commands of volumes take their own names or ids, and never the disks of a guest', async t => {
  const run = cluster([], { A: kept(db), B: kept(row('V2', 'volume.data', 'B', volumeDefinition())) })
  t.same(
    ((await run('disks', {}, 'volume')) as ReadonlyArray<{ name: string }>).map(({ name }) => name),
    ['data']
  )
  for (const name of ['data', 'volume.data', 'V2']) {
    t.same(await run('discard', { name }, 'volume'), { on: 'B', vm: 'V2', force: false })
    t.same(await run('adopt', { names: [name] }, 'volume'), [{ name: 'data', node: 'b', note: '' }])
  }
  for (const name of ['db', 'V1']) await t.rejects(run('discard', { name }, 'volume'), /no disks of/)
  await t.rejects(run('discard', { name: '*' }, 'volume'), /expected a name/)
})

t.test('shared disks are taken only when their last user is known not to write', async t => {
  const A = kept(db, { isShared: true, holder: 'B' })
  const all = { names: ['*'] }
  const one = { guest: 'db', name: 'db' }
  const away = cluster([], { A, B: null })
  await t.rejects(away('adopt', all), /b was the last to use the shared disks of db,.*vm fence b/)
  await t.rejects(away('discard', one), /may still write/)
  t.match(await away('adopt', { ...all, force: true }), [{ node: 'a' }])
  const fence = { ...db, id: 'F1', kind: 'fence', parent: '', definition: { node: 'B', isOff: true } }
  t.match(await cluster([fence], { A, B: null })('discard', one), { on: 'A' })
  const back = cluster([], { A, B: kept(db, { isShared: true }) })
  t.match(await back('adopt', all), [{ node: 'b' }])
  t.match(await back('adopt', { ...all, node: 'a' }), [{ node: 'a' }])
})

t.test('a healthy guest is rolled back to a kept copy only if its name and node are given', async t => {
  const run = cluster([db], { A: kept(db), B: { v1: stopped } })
  for (const input of [{ names: ['*'] }, { names: ['db'] }, { names: ['*'], node: 'a' }])
    await t.rejects(run('adopt', input), /db has its disks on b.*vm adopt db --node a/)
  t.match(await run('adopt', { names: ['db'], node: 'a' }), [{ node: 'a' }])
})

t.test('a volume is not replaced while a container uses it', async t => {
  const volume = row('V2', 'volume.rows', 'B', { driver: 'hivemind-volume' })
  const user = row('V1', 'db', 'B', { wanted: 'running', run: 1, volumes: [{ name: 'rows', path: '/rows' }] })
  const v1 = { state: 'running', install: 1, run: 1 }
  for (const there of [{ v2: stopped }, kept(volume, { isMounted: true })]) {
    const run = cluster([volume, user], { A: kept(volume), B: { v1, ...there } })
    await t.rejects(run('adopt', { names: ['volume.rows'], node: 'a' }), /db is running; shut it down first/)
  }
})

t.test('disks with the id of a guest of another name replace it only if --as names it', async t => {
  const run = cluster([db], { A: kept({ ...db, name: 'web' }), B: { v1: stopped } })
  const input = { names: ['V1'], node: 'a' }
  for (const as of [undefined, 'old']) await t.rejects(run('adopt', { ...input, as }), /would replace those of db/)
  t.match(await run('adopt', { ...input, as: 'db' }), [{ name: 'db', node: 'a' }])
})
