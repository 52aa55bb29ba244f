/**
 * Goal: a node that was absent at `epoch bump --require-approval` gets nothing from any member, and returns with its
 * data once it is approved. Method: three voters and the members d and e. The voter c freezes right before the bump,
 * and a program with the key of e, which knows no epochs, stays connected to the others.
 */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { clusterId, epoch, index, type NodeId, nodeId } from '@hivemind/base'
import { identityFromBytes, libp2pNet, type Net } from '@hivemind/net'
import { NO_CHAIN } from '@hivemind/wal'
import { decodeJoinReply, decodePullFrame, encodeCall, encodeJoin, encodePull } from '@hivemind/wire'
import t from 'tap'
import { writeIdleRole } from '../rig/fixtures/roles/idle-role.ts'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })

const BUMP = 'epoch bump --require-approval --yes'
const PRESENT = ['a', 'b', 'd']

const statusOf = (name: string) => site.node(name).client.status()
const idOf = async (name: string): Promise<NodeId> => nodeId((await statusOf(name)).id)
const keysOf = (name: string): string => readFileSync(join(site.node(name).dataDir, 'secrets.key'), 'utf8')

async function connectAs(name: string): Promise<Net> {
  const { dataDir, address } = site.node(name)
  const identity = identityFromBytes(readFileSync(join(dataDir, 'identity.key')))
  const net = libp2pNet({ identity, listen: [address] })({
    onFrame() {},
    onOpened() {},
    onClosed() {},
    onGone() {},
    onLog() {},
    onJoinRequest: async () => new Uint8Array(1),
    async onPull() {},
    async onCall() {}
  })
  await net.start()
  net.setPeers(
    await Promise.all(
      PRESENT.map(async peer => ({
        id: await idOf(peer),
        addresses: [site.node(peer).address],
        admitted: true,
        keepConnected: true
      }))
    )
  )
  return net
}

/** Collect the frames of an answer, however it ends. */
function collect(answer: AsyncIterable<Uint8Array>) {
  const frames: Uint8Array[] = []
  const read = async (): Promise<void> => {
    for await (const frame of answer) frames.push(frame)
  }
  return { frames, ended: read().catch(() => {}) }
}

/** Pull the log from each member and through the relay d, and call each member. It claims to be in the new epoch. */
async function askEverybody(net: Net) {
  const stamp = { cluster: clusterId((await statusOf('a')).cluster?.id ?? ''), lineage: 0, epoch: epoch(2) }
  const pull = { stamp, after: index(0), chain: NO_CHAIN, wantState: true, through: index(0) }
  const relayed = { nonce: new Uint8Array(16), signers: [await idOf('a')], hops: 0 }
  const ids = await Promise.all(PRESENT.map(idOf))
  const relay = await idOf('d')
  await until('a connection to each member', () => net.peers().every(({ connected }) => connected))
  const signal = AbortSignal.timeout(60_000)
  return {
    pulls: [
      ...ids.map(id => collect(net.pull(id, encodePull(pull), signal))),
      collect(net.pull(relay, encodePull({ ...pull, relayed }), signal))
    ],
    calls: ids.map(id => collect(net.call(id, encodeCall({ name: 'node-progress', input: null }), signal)))
  }
}

function indexesIn(bytes: Uint8Array): readonly number[] {
  const frame = decodePullFrame(bytes)
  if (frame.type === 'signed') return indexesIn(frame.frame)
  return frame.type === 'entries' ? frame.entries.map(entry => entry.index) : []
}

t.before(async () => {
  await site.voters(3)
  for (const name of ['d', 'e']) await site.join(name, 'a')
})

t.test('every member ends the open streams of an absent node, and answers no new ones', async t => {
  await site.a.run(`role enable ${writeIdleRole(site.directory)} --on e`)
  await site.a.run('config set members.stale stop')
  await site.a.run('secret set word --roles idle', { input: 'first' })
  await site.node('e').kill()
  const net = await connectAs('e')
  t.teardown(() => net.stop())
  const before = await askEverybody(net)
  await until('all answers', () => [...before.pulls, ...before.calls].every(({ frames }) => frames.length > 0))

  site.c.freeze()
  const printed = await site.a.run(BUMP)
  t.match(printed, /^epoch 2\nshut out: c, e\nindex \d+/)
  const bumpIndex = Number(/index (\d+)/.exec(printed)?.[1])
  await Promise.all(before.pulls.map(({ ended }) => ended))
  t.strictSame(
    before.pulls.flatMap(({ frames }) => frames.flatMap(indexesIn)).filter(at => at >= bumpIndex),
    []
  )

  const after = Object.values(await askEverybody(net)).flat()
  await Promise.all(after.map(({ ended }) => ended))
  t.strictSame(
    after.flatMap(({ frames }) => frames),
    []
  )

  const claim = { id: net.self, name: 'e', addresses: [], version: (await statusOf('a')).agent.version }
  const request = encodeJoin({ type: 'join', cluster: clusterId(''), claim, voter: false, token: null })
  const { reply } = await net.requestJoin(site.d.address, request, 5_000)
  t.equal(decodeJoinReply(reply).type, 'pending', 'a join with an empty log waits too')
})

t.test('two nodes that return together stay out after a plain bump, and both sides say why', async t => {
  t.match(await site.a.run('epoch bump --yes'), /^epoch 3\nshut out: c, e\n/)
  site.c.thaw()
  await site.node('e').start()
  await site.a.run('secret rotate')
  const { stdout } = await site.a.try('status')
  t.match(stdout, /shut out c, e .* hivemind join-request approve NAME/)
  const { stdout: problems } = await site.a.try('problems -o json')
  for (const name of ['c', 'e']) {
    await until(`${name} to know`, async () => (await statusOf(name)).degradedReason.startsWith(`${name} is shut out`))
    t.ok((await statusOf(name)).epoch < 3)
    t.match((await site.node(name).try('status')).stdout, `hivemind join-request approve ${name}`)
    for (const on of ['a', name])
      t.match(
        (await site.node(on).try(`node show ${name}`)).stdout,
        /state +shut out; .* hivemind join-request approve/
      )
    t.equal((await site.node(name).client.call('member-list')).meta.shutOut, true)
    t.match(problems, `If you trust it: hivemind join-request approve ${name}`)
  }
  t.match(await site.a.run('node show a'), /state +up \(this node\)\n/)
  t.not(keysOf('c'), keysOf('b'), 'the voter has not got the new key')
  t.match(await site.a.run('join-request list --status waiting'), 'shut out since epoch 2')
  t.match((await site.a.try('join-request deny e --reason unknown')).stderr, 'HIVE_MEMBER_SHUT_OUT')
  t.match((await site.d.try('join-request approve e')).stderr, 'HIVE_WRITE_DENIED')
})

t.test('each approved node returns by itself, with its log, vote and roles', async t => {
  for (const name of ['c', 'e']) {
    t.ok((await statusOf(name)).epoch < 3, `${name} is still out`)
    await site.a.run(`join-request approve ${name}`)
    await until(`${name} to return`, async () => {
      const { epoch, health } = await statusOf(name)
      return epoch === 3 && health === 'healthy'
    })
    t.notOk(existsSync(join(site.node(name).dataDir, 'archive')))
  }
  await until('c to have the new key', () => keysOf('c') === keysOf('b'))
  await until('a healthy cluster', async () => (await site.a.try('status')).stdout.includes('HEALTHY'))
  t.equal((await statusOf('a')).quorum.reachable, 3)
  t.match(await site.a.run('role show idle'), /\be\b.*ready/)
})
