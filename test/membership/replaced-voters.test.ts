/**
 * Goal: a member that was off while all others were replaced returns with `agent start --peer`.
 * Method: real agents; the only voter gives its vote to a node that the sleepers have never seen.
 */
import t from 'tap'
import { convergedLogs } from '../rig/clients/logs.ts'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })

async function stop(name: string): Promise<void> {
  await site.node(name).run('agent stop')
  site.node(name).pid = 0
}

await site.init('old')
const sleeper = await site.join('sleeper', 'old')
await stop('sleeper')
const successor = await site.join('new', 'old')

t.test('cp replace gives the only vote to another node', async t => {
  t.match(await site.node('old').json('cp replace old new --yes'), {
    kind: 'VoterReplaced',
    item: { member: { name: 'old' }, by: { name: 'new' } }
  })
  t.strictSame(
    (await successor.client.call('control-plane-list')).items.map(({ name }) => name),
    ['new']
  )
  await stop('old')
  await site.node('new').run('node remove old --force --reason replaced --yes')
})

t.test('the sleeper advises --peer before a recovery, and returns with it', async t => {
  await site.node('sleeper').start()
  await until('the advice', async () =>
    /agent start --peer.*recover plan/s.test((await site.node('sleeper').try('problems')).stdout)
  )
  await site.node('sleeper').run(`agent start --peer ${successor.address}`)
  await convergedLogs([successor, sleeper])
  await until('a leader', async () => !(await sleeper.client.call('status')).item.degraded)
  await t.resolves(sleeper.client.log.append({ type: 'test.returned', payload: null }))
})
