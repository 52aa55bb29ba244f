/**
 * Goal: two clusters on one network stay separate, also when one is told to join the other, and both log the reason.
 * Method: real agents of two clusters; one is told to join the other by command and by its settings, and an agent takes
 * over an address of the other cluster.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { type Node, run, Site, until } from '../rig/index.ts'

const ours = new Site()
let freed = ''
const others = new Site({ each: name => (name === 'taker' ? { address: freed } : {}) })
t.teardown(async () => {
  await ours.stop()
  await others.stop()
})

const namesOf = async (agent: Node): Promise<string> =>
  (await agent.client.members())
    .map(({ name }) => name)
    .sort()
    .join()

const MET = /another cluster[\s\S]*HIVE_JOIN_WRONG_CLUSTER|HIVE_JOIN_WRONG_CLUSTER[\s\S]*another cluster/

const logOf = ({ dataDir }: Node): string => readFileSync(join(dataDir, 'agent.log'), 'utf8')

t.before(async () => {
  await ours.voters(2)
  await others.init('x')
})

t.test('a member cannot join another cluster by command', async t => {
  const { dataDir, address } = ours.b
  const token = await others.token()
  const words = ['--name', 'b', '--data-dir', dataDir, '--listen', address, '--token', token]
  const { code, stderr } = await run(['join', others.node('x').address, ...words])
  t.equal(code, 6)
  t.match(stderr, /HIVE_CLI_TAKEN/)
})

t.test('a member stays in the cluster of its log, whatever its settings say', async t => {
  const b = ours.b
  const settings = join(b.dataDir, 'agent.json')
  const start = { type: 'join', peers: [others.node('x').address], voter: true }
  writeFileSync(settings, JSON.stringify({ ...JSON.parse(readFileSync(settings, 'utf8')), start }))
  await ours.b.restart()
  const back = await until('b to return', async () => {
    const status = await b.client.status()
    return status.leader !== null && status
  })
  t.equal(back.cluster?.id, (await ours.a.client.status()).cluster?.id)
  t.equal(await namesOf(others.node('x')), 'x')
})

t.test('a node with a token of another cluster is refused by both, with a reason', async t => {
  const { result } = await others.tryJoin('lost', 'x', ['--token', await ours.token()])
  t.equal(result.code, 9)
  t.match(result.stderr, /HIVE_JOIN_WRONG_CLUSTER/)
  t.match(logOf(others.node('x')), MET)
})

t.test('an agent of another cluster at a known address is not accepted, and both log it', async t => {
  await ours.b.run('agent stop')
  freed = ours.b.address
  await others.join('taker', 'x')
  for (const agent of [ours.a, others.node('taker')])
    await until(`${agent.name} to log that it met another cluster`, async () => MET.test(logOf(agent)))
  t.equal(await namesOf(ours.a), 'a,b')
  t.equal(await namesOf(others.node('x')), 'taker,x')
})
