/**
 * Goal: a modified relay cannot make a member apply a forged entry. Method: real agents. A member is cut off from the
 * voter, and at first reaches only a relay that serves its own log, to which an entry with a correct hash chain was
 * added. Then an honest relay starts.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { index } from '@hivemind/base'
import { openWal } from '@hivemind/wal'
import { decodeEnvelope, encodeEnvelope, entryOf } from '@hivemind/wire'
import t from 'tap'
import { type Node, Site, until } from '../rig/index.ts'

const site = new Site({ t })

const stateOf = async ({ client }: Node) => (await client.call('debug-state')).item
const logOf = ({ dataDir }: Node): string => readFileSync(join(dataDir, 'agent.log'), 'utf8')

const sameState = (one: Node, other: Node): Promise<boolean> =>
  until(`${one.name} to have the state of ${other.name}`, async () => {
    const [own, theirs] = await Promise.all([stateOf(one), stateOf(other)])
    return own.stateHash === theirs.stateHash && own.chain?.hash === theirs.chain?.hash
  })

const PRELOAD = `--import=${import.meta.resolve('./modified-relay.ts')}`
const cutFrom = (others: readonly Node[]): NodeJS.ProcessEnv => ({
  NODE_OPTIONS: PRELOAD,
  TEST_CUT: others.map(({ address }) => address).join()
})

/** Start an agent that cannot dial some others. */
const startCut = ({ name }: Node, from: readonly Node[]): Promise<void> => site.node(name).start({ env: cutFrom(from) })

const startLiar = ({ name }: Node, from: readonly Node[]): Promise<void> =>
  site.node(name).start({
    program: join(import.meta.dirname, '../../packages/node/agent/src/main.ts'),
    env: { ...cutFrom(from), NODE_OPTIONS: `--conditions=hivemind-src ${PRELOAD}`, TEST_LIES: '1' }
  })

/** Add a changed copy of an event to the log of a stopped agent. @returns its index */
async function forge({ dataDir }: Node, identity: string, original: number): Promise<number> {
  const wal = await openWal({ directory: join(dataDir, 'wal'), identity })
  const [stored] = await wal.read(index(original), index(original), 1)
  const envelope = stored === undefined ? null : decodeEnvelope(stored.payload)
  if (envelope === null) throw new Error(`entry ${original} is no event`)
  const payload = encodeEnvelope({ ...envelope, session: '', sequence: 0, body: { event: 'test.forged', payload: 0 } })
  const entry = entryOf(index(wal.last().index + 1), wal.last().term, 'command', payload)
  await wal.append({ hard: null, truncateFrom: null, entries: [entry], commit: entry.index })
  await wal.close()
  return entry.index
}

t.test('a member refuses a forged entry, and gets true ones through an honest relay', async t => {
  const voter = await site.init('a')
  const liar = await site.join('liar', 'a')
  const honest = await site.join('honest', 'a')
  const member = await site.join('member', 'a')
  const { id } = await liar.client.status()
  const event = await voter.client.log.append({ type: 'test.true', payload: 1 })
  await site.node('member').kill()
  await sameState(liar, voter)
  await site.node('liar').try('agent stop')
  await Promise.all([site.a.kill(), site.node('honest').kill()])
  const forged = await forge(liar, id, event.index)

  await Promise.all([startCut(voter, [liar, member]), startLiar(liar, [voter, honest]), startCut(member, [voter])])
  t.equal((await stateOf(liar)).appliedIndex, forged, 'the relay has the forged entry')
  const hasForged = async (): Promise<boolean> => (await stateOf(member)).appliedIndex >= forged
  await until('the member to decide', async () => logOf(member).includes('HIVE_PULL_FORGED') || (await hasForged()))
  if (!t.notOk(await hasForged(), 'the member does not apply it')) return

  await startCut(honest, [liar])
  for (const payload of [2, 3]) {
    await voter.client.log.append({ type: 'test.true', payload })
    await sameState(member, voter)
  }
  t.match(await member.client.status(), { source: { from: (await honest.client.status()).id } })
  const problems = await until('the problem', async () => {
    const { stdout } = await site.node('member').try('problems')
    return stdout.includes('no voter signed') && stdout
  })
  t.match(problems, 'member received a log from liar that no voter signed')
})
