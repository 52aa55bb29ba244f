/**
 * Goal: a voter whose log was changed on its disk is detected before others copy it. Method: three real voters; the log
 * of a follower is rewritten while it is down, with one changed entry and valid checksums. Then a node joins with an
 * identity that selects this voter as its source.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { index, nodeId, wallMs } from '@hivemind/base'
import { upstreamOf } from '@hivemind/kernel'
import { createIdentity } from '@hivemind/net'
import { openWal, type StoredEntry } from '@hivemind/wal'
import { decodeEnvelope, encodeEnvelope, entryOf } from '@hivemind/wire'
import t from 'tap'
import { expectOk, type Node, Site, until } from '../rig/index.ts'

const site = new Site({ t })

const idOf = async ({ client }: Node): Promise<string> => (await client.status()).id
const stateOf = async ({ client }: Node) => (await client.call('debug-state')).item
const logOf = ({ dataDir }: Node): string => readFileSync(join(dataDir, 'agent.log'), 'utf8')

/** Changes the join time of the first member to 1970; everything else stays consistent. */
function changed({ index: at, term, kind, payload }: StoredEntry, isFirst: boolean) {
  const envelope = isFirst ? decodeEnvelope(payload) : null
  const bytes = envelope === null ? payload : encodeEnvelope({ ...envelope, at: wallMs(7) })
  return entryOf(at, term, kind, bytes)
}

/** Rewrite the log of a stopped agent with a changed entry. */
async function falsify({ dataDir }: Node, identity: string): Promise<void> {
  const directory = join(dataDir, 'wal')
  const before = await openWal({ directory, identity })
  const rows = await before.read(before.first(), before.last().index, Number.MAX_SAFE_INTEGER)
  const { hard, commit } = before.restored
  await before.close()
  renameSync(directory, `${directory}-before`)
  const first =
    rows.find(({ kind, payload }) => kind === 'command' && decodeEnvelope(payload)?.type === 'join-approved')?.index ??
    index(0)
  const after = await openWal({ directory, identity })
  await after.append({ hard, truncateFrom: null, entries: rows.map(row => changed(row, row.index === first)), commit })
  await after.close()
  rmSync(join(dataDir, 'db'), { recursive: true })
}

t.test('a voter with a changed log stops, and a joining node gets the right state', async t => {
  await site.voters(3)
  const leader = await site.leader()
  const liar = ['a', 'b', 'c'].map(name => site.node(name)).find(agent => agent !== leader)
  if (liar === undefined) throw new Error('all of them lead')
  const voters = await Promise.all(['a', 'b', 'c'].map(async name => nodeId(await idOf(site.node(name)))))
  const liarId = nodeId(await idOf(liar))
  await site.node(liar.name).kill()
  await falsify(liar, liarId)
  await site.node(liar.name).start()
  await until('it to be detected', async () => logOf(liar).includes('HIVE_LOG_DIVERGED'))
  await until('it to archive the wrong data', async () => existsSync(join(liar.dataDir, 'archive')))
  const newcomer = await newcomerOf('n1', leader, liarId, voters)
  await until('all to have the state of the leader', async () => {
    const [theirs, ...others] = await Promise.all([await site.leader(), liar, newcomer].map(stateOf))
    return others.every(
      own =>
        own.appliedIndex === theirs?.appliedIndex &&
        own.stateHash === theirs.stateHash &&
        own.chain?.hash === theirs.chain?.hash
    )
  })
  t.equal(readdirSync(join(liar.dataDir, 'archive')).length, 1, 'the wrong data is kept aside')
})

/** Join a node whose identity selects the faulty voter as its source. */
async function newcomerOf(name: string, via: Node, liarId: string, voters: readonly ReturnType<typeof nodeId>[]) {
  const dataDir = site.path(name)
  let identity = await createIdentity()
  while (upstreamOf(identity.id, voters) !== liarId) identity = await createIdentity()
  mkdirSync(dataDir, { mode: 0o700 })
  writeFileSync(join(dataDir, 'identity.key'), identity.privateKeyBytes, { mode: 0o600 })
  const { node: agent, result } = await site.tryJoin(name, via.name, ['--token', await site.token()])
  expectOk(result)
  return agent
}
