/**
 * Goal: two voters never continue with different histories as if nothing had happened. Method: the data directory of a
 * voter is copied and later put back, while only a voter runs that knows no better. Both elect a leader and write
 * entries at indexes and in a term that the third voter has entries of, too.
 */
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { convergedLogs } from '../rig/clients/logs.ts'
import { appendNumbers, firstDifference, newLedger } from '../rig/clients/writers.ts'
import { type Node, Site, until } from '../rig/index.ts'

const site = new Site({ t })

const append = async (first: number, count: number): Promise<void> =>
  appendNumbers([(await site.leader()).client], newLedger(), {
    first,
    count,
    inFlight: 8,
    deadlineMs: 30_000,
    whileDegraded: 'wait'
  })

/** Transfer leadership, which begins a term, until the cluster has reached this one. */
async function reachTerm(term: number): Promise<void> {
  await until(`term ${term}`, async () => {
    const { name, client } = await site.leader()
    const status = await client.status()
    if (status.term >= term) return true
    await site.node(name).try('cp transfer')
    return false
  })
}

const termOf = async ({ client }: Node): Promise<number> => (await client.status()).term

t.test('a voter that has another history than the leader stops, archives it, and returns as a voter', async t => {
  const [a, b] = (await site.voters(3)) as [Node, Node]
  await append(0, 10)
  const copy = site.path('copy of b')
  await site.c.kill()
  await site.b.kill()
  cpSync(b.dataDir, copy, { recursive: true })

  // Only a remembers what follows.
  await site.b.start()
  await reachTerm((await termOf(await site.leader())) + 3)
  await append(100, 40)
  const term = await termOf(a)
  await site.a.kill()
  await site.b.kill()
  rmSync(b.dataDir, { recursive: true })
  renameSync(copy, b.dataDir)

  await site.b.start()
  await site.c.start()
  await reachTerm(term)
  t.equal(await termOf(b), term, 'both histories have entries of the same term')
  await append(200, 20)

  await site.a.start()
  const archive = join(a.dataDir, 'archive')
  await until('a to archive its history', async () => existsSync(archive))
  await until('a to be a voter again', async () => {
    const { phase, quorum, source } = await a.client.status()
    return phase === 'member' && source.mode === 'raft' && quorum.voters === 3
  })
  t.match(readFileSync(join(a.dataDir, 'agent.log'), 'utf8'), /HIVE_LOG_DIVERGED/)
  t.equal(readdirSync(archive).length, 1, 'the other history is kept')
  const [one, ...others] = await convergedLogs([...site.nodes.values()])
  for (const rows of others) t.equal(firstDifference(one ?? [], rows), null)
  const reasons = one?.filter(({ type }) => type === 'voter-unwanted')
  t.equal(reasons?.length, 1, 'the log of the others says why')
})
