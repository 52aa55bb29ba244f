/**
 * Goal: a member that was off while all others were replaced returns with `agent start --peer`.
 * Method: real agents; the only voter gives its vote to a node that the sleepers have never seen.
 */
import t from 'tap'
import { expectOk, Fleet, until } from '../rig/fleet.ts'
import { convergedLogs } from '../rig/clients/logs.ts'

const fleet = new Fleet()
t.teardown(() => fleet.stop())

const type = async (node: string, line: string): Promise<string> =>
  expectOk(await fleet.run(node, line.split(' '))).stdout

async function stop(name: string): Promise<void> {
  await type(name, 'agent stop')
  fleet.agent(name).pid = 0
}

await fleet.init('old')
const sleeper = await fleet.join('sleeper', 'old')
await stop('sleeper')
const successor = await fleet.join('new', 'old')

t.test('cp replace gives the only vote to another node', async t => {
  t.match(JSON.parse(await type('old', 'cp replace old new --yes -o json')), {
    kind: 'VoterReplaced',
    item: { member: { name: 'old' }, by: { name: 'new' } }
  })
  t.strictSame(
    (await successor.client.call('control-plane-list')).items.map(({ name }) => name),
    ['new']
  )
  await stop('old')
  await type('new', 'node remove old --force --reason replaced --yes')
})

t.test('the sleeper advises --peer before a recovery, and returns with it', async t => {
  await fleet.start('sleeper')
  await until('the advice', async () =>
    /agent start --peer.*recover plan/s.test((await fleet.run('sleeper', ['problems'])).stdout)
  )
  await type('sleeper', `agent start --peer ${successor.address}`)
  await convergedLogs([successor, sleeper])
  await until('a leader', async () => !(await sleeper.client.call('status')).item.degraded)
  await t.resolves(sleeper.client.log.append({ type: 'test.returned', payload: null }))
})
