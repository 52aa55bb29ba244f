/**
 * Goal: a wiped data directory, a flipped bit and a truncated segment in the middle of the log are detected and
 * reported in the agent's log and status; such a node never votes before its peers have repaired it. Method: three real
 * voters; one is killed, and its files are damaged while it is down.
 */
import { closeSync, openSync, readdirSync, readFileSync, rmSync, truncateSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { convergedLogs } from '../rig/clients/logs.ts'
import { appendNumbers, logErrors, newLedger } from '../rig/clients/writers.ts'
import { type Node, run, Site, until } from '../rig/index.ts'

const site = new Site({ t })
const ledger = newLedger()

t.before(async () => {
  const agents = await site.voters(3)
  await appendNumbers(
    agents.map(agent => agent.client),
    ledger,
    { first: 0, count: 500, inFlight: 16, deadlineMs: 30_000, whileDegraded: 'wait' }
  )
})

/** The newest segment. Older ones may contain replaced entries, whose damage is harmless. */
const segmentOf = (agent: Node): string => {
  const folder = join(agent.dataDir, 'wal')
  return join(
    folder,
    readdirSync(folder)
      .filter(name => name.endsWith('.wal'))
      .sort()
      .at(-1) ?? ''
  )
}

/** Offset of an entry's body in the middle of a segment, found by the text of an event. */
function middleOf(segment: string): number {
  const bytes = readFileSync(segment)
  const places: number[] = []
  for (let at = bytes.indexOf('"number":'); at !== -1; at = bytes.indexOf('"number":', at + 1)) places.push(at)
  const middle = places[Math.floor(places.length / 2)]
  if (middle === undefined) throw new Error(`${segment} contains no event`)
  return middle
}

async function follower(): Promise<Node> {
  const leader = await site.leader()
  const found = [...site.nodes.values()].find(agent => agent !== leader)
  if (found === undefined) throw new Error('there is no follower')
  return found
}

async function repairedAfter(
  t: Pick<typeof import('tap').default, 'match' | 'same'>,
  damage: (segment: string) => void,
  which: Node | null = null
): Promise<void> {
  const agent = which ?? (await follower())
  await site.node(agent.name).kill()
  damage(segmentOf(agent))
  await appendNumbers([(await site.leader()).client], ledger, {
    first: ledger.acknowledged.size,
    count: 50,
    inFlight: 8,
    deadlineMs: 30_000,
    whileDegraded: 'wait'
  })
  await site.node(agent.name).start()
  const status = await until('the damage to be repaired', async () => {
    const seen = await agent.client.status()
    return seen.repair === null && seen.leader !== null && seen
  })
  t.match(status.agent.diskNotes.join('\n'), /damaged|lost/, 'status shows the damage')
  t.match(readFileSync(join(agent.dataDir, 'agent.log'), 'utf8'), /whole again|damaged|lost/)
  for (const rows of await convergedLogs([...site.nodes.values()])) t.same(logErrors(ledger, rows), [])
}

function flip(segment: string, at: number): void {
  const byte = readFileSync(segment)[at] ?? 0
  const file = openSync(segment, 'r+')
  writeSync(file, Buffer.from([byte ^ 0x10]), 0, 1, at)
  closeSync(file)
}

t.test('a founder whose log is damaged near its beginning is repaired by its known peers', async t => {
  await repairedAfter(
    t,
    segment => {
      const first = readFileSync(segment).indexOf('token-created')
      if (first === -1) throw new Error(`${segment} contains no token`)
      flip(segment, first)
    },
    site.a
  )
})

t.test('a flipped bit in the middle of the log is detected and repaired', async t => {
  await repairedAfter(t, segment => flip(segment, middleOf(segment)))
})

t.test('a truncated segment in the middle of the log is detected and repaired', async t => {
  await repairedAfter(t, segment => truncateSync(segment, middleOf(segment)))
})

t.test('a node without its log is refused under its old identity, and joins with a new one', async t => {
  const agent = await follower()
  await site.node(agent.name).kill()
  rmSync(join(agent.dataDir, 'wal'), { recursive: true })
  rmSync(join(agent.dataDir, 'db'), { recursive: true })
  const result = await site.node(agent.name).runToEnd()
  t.equal(result.code, 79)
  t.match(result.stderr, /HIVE_AGENT_AMNESIA/)

  const { dataDir } = await site.leader()
  for (const words of [
    ['cp', 'remove', agent.name],
    ['node', 'remove', agent.name]
  ]) {
    const removed = await run([...words, '--yes', '--reason', 'disk lost', '--data-dir', dataDir])
    t.equal(removed.code, 0, removed.stderr)
  }
  agent.client.close()
  site.nodes.delete(agent.name)
  const back = await site.join(`${agent.name}2`, (await site.leader()).name, ['--voter'])
  await until(
    'the new identity to vote',
    async () =>
      (await back.client.status()).source.standing !== 'none' &&
      (await back.client.controlPlane()).filter(peer => peer.standing !== 'learner').length === 3
  )
  for (const rows of await convergedLogs([...site.nodes.values()])) t.same(logErrors(ledger, rows), [])
})
