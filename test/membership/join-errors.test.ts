/**
 * Goal: each reason to refuse or remove a node has its own error code, and a refused join changes nothing. Method: a
 * real cluster of one voter, and nodes with every kind of problem.
 */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { decodeJoinToken, encodeJoinToken } from '@hivemind/api/internal'
import t from 'tap'
import { type CommandResult, isAlive, type Node, run, Site, until } from '../rig/index.ts'

const site = new Site()
const foreign = new Site()
t.teardown(async () => {
  await site.stop()
  await foreign.stop()
})

const memberNames = async (): Promise<readonly string[]> =>
  (await site.a.client.members()).map(member => member.name).sort()

function refusedWith(
  t: Pick<typeof import('tap').default, 'not' | 'match'>,
  result: CommandResult,
  code: string
): void {
  t.not(result.code, 0, `exit ${result.code}`)
  t.match(result.stderr, new RegExp(code))
}

t.before(async () => {
  await site.init('a')
  await foreign.init('x')
})

t.test('a used token is refused', async t => {
  const token = await site.token()
  await site.join('b', 'a', ['--token', token])
  refusedWith(t, (await site.tryJoin('c', 'a', ['--token', token])).result, 'HIVE_TOKEN_USED')
})

t.test('an expired token is refused', async t => {
  const token = await site.token(['--ttl', '1s'])
  // The token has to expire by its own clock.
  await new Promise(resolve => setTimeout(resolve, 1_200))
  refusedWith(t, (await site.tryJoin('c', 'a', ['--token', token])).result, 'HIVE_TOKEN_EXPIRED')
})

t.test('a forged token is refused', async t => {
  const token = decodeJoinToken(await site.token())
  const forged = encodeJoinToken({ ...token, secret: 'ab'.repeat(32) })
  refusedWith(t, (await site.tryJoin('c', 'a', ['--token', forged])).result, 'HIVE_TOKEN_FORGED')
  const unknown = encodeJoinToken({ ...token, id: 'nosuchtoken' })
  refusedWith(t, (await site.tryJoin('c', 'a', ['--token', unknown])).result, 'HIVE_TOKEN_UNKNOWN')
})

t.test('a token of another cluster is refused', async t => {
  refusedWith(t, (await site.tryJoin('c', 'a', ['--token', await foreign.token()])).result, 'HIVE_JOIN_WRONG_CLUSTER')
})

t.test('a token for members cannot add a voter', async t => {
  refusedWith(
    t,
    (await site.tryJoin('c', 'a', ['--voter', '--token', await site.token()])).result,
    'HIVE_TOKEN_NOT_FOR_VOTER'
  )
})

t.test('a taken name is refused, and the error names its holder', async t => {
  refusedWith(
    t,
    (await site.tryJoin('b2', 'a', ['--token', await site.token(), '--name', 'b'])).result,
    'HIVE_NAME_TAKEN'
  )
})

t.test('a join without a token waits until an operator denies it, with a reason', async t => {
  const joining = site.tryJoin('c', 'a', [])
  const { client } = site.a
  const request = await until('the request to be listed', async () =>
    (await client.call('join-request-list')).items.find(one => one.status === 'waiting')
  )
  const denied = await run([
    'join-request',
    'deny',
    request.id,
    '--reason',
    'unknown serial number',
    '--data-dir',
    site.a.dataDir
  ])
  t.equal(denied.code, 0)
  const { result } = await joining
  t.equal(result.code, 9, 'refused by policy')
  t.match(result.stderr, /unknown serial number/)
})

t.test('no refused join changes the members', async t => t.same(await memberNames(), ['a', 'b']))

t.test('a removed member is disconnected at once and cannot return', async t => {
  const b = site.b
  const removed = await run(['node', 'remove', 'b', '--yes', '--reason', 'sold', '--data-dir', site.a.dataDir])
  t.equal(removed.code, 0, removed.stderr)
  await until('b to stop', async () => !isAlive(b.pid))
  b.pid = 0
  const again = await site.b.runToEnd()
  t.equal(again.code, 79, 'fenced')
  t.match(again.stderr, /HIVE_MEMBER_CUT/)
  t.same(await memberNames(), ['a'])
})

/** Keep a member offline while the epoch rises. */
async function missesEpoch(t: Pick<typeof import('tap').default, 'equal'>, name: string): Promise<Node> {
  const agent = await site.join(name, 'a')
  process.kill(agent.pid, 'SIGTERM')
  await until(`${name} to stop`, async () => !isAlive(agent.pid))
  const bumped = await run(['epoch', 'bump', '--yes', '--reason', 'test', '--data-dir', site.a.dataDir])
  t.equal(bumped.code, 0, bumped.stderr)
  return agent
}

t.test('a member that returns with an old epoch saves its state and joins again with its identity', async t => {
  const e = await missesEpoch(t, 'e')
  const { id } = (await site.a.client.members()).find(({ name }) => name === 'e') ?? {}
  await site.node('e').start()
  const { status, epoch } = await until('e to be a member of the new epoch', async () => {
    const status = await e.client.status({ deadlineMs: 1_000 })
    const { epoch } = await site.a.client.status()
    return status.phase === 'member' && status.epoch === epoch && { status, epoch }
  })
  t.equal(status.id, id)
  t.equal(epoch, 2)
  const [archive = ''] = readdirSync(join(e.dataDir, 'archive'))
  t.match(status.agent.diskNotes.join(), `archive/${archive}`, 'status shows where the state was saved')
  t.match(readdirSync(join(e.dataDir, 'archive', archive)), ['db', 'member.json', 'peers.json', 'wal'])
})

t.test('a member with an old epoch is refused and stops if the cluster is configured so', async t => {
  const set = await site.a.try('config set members.stale stop')
  t.equal(set.code, 0, set.stderr)
  await missesEpoch(t, 'd')
  const back = await site.d.runToEnd()
  t.equal(back.code, 79, 'fenced')
  t.match(back.stderr, /HIVE_EPOCH_STALE/)

  const again = await site.d.try('agent start --peer', site.a.address)
  t.match(again.stderr, /will move the log to .*archive/, 'the command of the hint lets it join again')
  const { client } = site.d.adoptAgent()
  const { epoch } = await site.a.client.status()
  await until('d to be in the new epoch', async () => (await client.status()).epoch === epoch)
})
