/**
 * Goal: a reader of the log learns of refused entries, of a node that is cut off, and of a lost history.
 * Method: real agents, a backup and its restore.
 */
import type { LogRow } from '@hivemind/api'
import t from 'tap'
import { type Node, Site, startCommand, until } from '../rig/index.ts'

const site = new Site({ t })

const LOST = { code: 'HIVE_LOG_HISTORY_LOST' }
const file = site.path('x.hivebak')
const a = await site.init('a')
let refused = 0

async function firstOf(rows: AsyncIterable<LogRow>): Promise<LogRow> {
  for await (const row of rows) return row
  throw new Error('the stream has ended')
}

/** @returns the last of the events, as a follower gets it */
async function appendEvents({ client: { log } }: Node, type: string, count: number): Promise<LogRow> {
  const results = await Promise.all(Array.from({ length: count }, (_, payload) => log.append({ type, payload })))
  return await firstOf(log.follow({ from: Math.max(...results.map(({ index }) => index)) }))
}

async function marksOn({ client }: Node): Promise<unknown[]> {
  return [(await client.log.show(1)).outcome, (await client.log.show(refused)).outcome]
}

t.test('the mark of a refused entry outlasts a snapshot, and reaches a node that never applied it', async t => {
  let round = 0
  refused = await until('two claims of one key to reach the log', async () => {
    const key = `seat-${round++}`
    await Promise.allSettled([...'abcdefghijkl'].map(holder => a.client.call('key-claim', { body: { key, holder } })))
    return (await a.client.log.read({ tail: 12 })).items.find(row => row.outcome === 'refused')?.index ?? null
  })
  await appendEvents(a, 'early', 1_500)
  await until('a snapshot', async () => (await a.client.status()).snapshotIndex >= 1_000)
  await site.a.restart()
  t.strictSame(await marksOn(a), [undefined, 'refused'])
  const b = await site.join('b', 'a')
  await until('b to have the record', async () => !(await marksOn(b)).includes('unknown'))
  t.strictSame(await marksOn(b), [undefined, 'refused'])
  t.match((await site.b.try('log tail --from', String(refused), '-n', '1')).stdout, 'key-claimed (refused)')
})

t.test('a sequence number takes one event, also if two arrive at once', async t => {
  async function send(sequence: number, payload: object): Promise<string | undefined> {
    const body = { session: 'shop', sequence, events: [{ type: 'ordered', payload }] }
    const [result] = (await site.b.client.call('log-append', { body })).items
    return result?.type === 'refused' ? result.problem.code : result?.type
  }
  t.equal(await send(1, { id: 1, cents: 5 }), 'appended')
  t.equal(await send(1, { cents: 5, id: 1 }), 'appended')
  t.equal(await send(1, { id: 2, cents: 5 }), 'HIVE_SESSION_REUSED')
  const rivals = await Promise.all([send(2, { id: 3 }), send(2, { id: 4 })])
  t.strictSame(rivals.sort(), ['HIVE_SESSION_REUSED', 'appended'])
})

t.test('log tail -f says when its node is cut off, and when it is back', async t => {
  const tail = startCommand(['log', 'tail', '-f', '--type', 'ordered', '--data-dir', site.b.dataDir])
  t.teardown(() => tail.child.kill())
  await until('the first lines', async () => tail.written().includes('ordered'))
  await site.a.kill()
  await until('the warning', async () => tail.written().includes('new entries may be missing'))
  await site.a.start()
  await a.client.log.append({ type: 'ordered', payload: 'later' }, { whileDegraded: 'wait' })
  await until('the contact', async () => ['leader again', '"later"'].every(text => tail.written().includes(text)))
  t.notMatch(tail.written(), 'leader-elected')
})

t.test('after a restore, a position continues exactly if its entry has survived', async t => {
  const { position: survived = '' } = await appendEvents(a, 'kept', 1)
  await site.a.run('backup save', file)
  const { position: lost = '', index } = await appendEvents(a, 'dropped', 30)
  await Promise.all([site.a.kill(), site.b.kill()])
  const n = await site.add('n')
  await site.node('n').run('backup restore', file, '--name', 'n', '--listen', n.address, '--reason', 'drill')
  await site.node('n').start()
  await t.rejects(firstOf(n.client.log.follow({ after: lost })), LOST)
  await t.rejects(firstOf(n.client.log.follow({ from: index + 1 })), LOST)
  await appendEvents(n, 'new', 40)
  await t.rejects(firstOf(n.client.log.follow({ after: lost })), LOST, 'also when the new log is longer')
  t.equal((await firstOf(n.client.log.follow({ after: survived, types: ['kept', 'new'] }))).type, 'new')
  t.strictSame(await marksOn(n), [undefined, 'refused'])
})
