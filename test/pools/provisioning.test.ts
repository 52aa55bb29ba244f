/**
 * Goal: no machine of a pool serves before its setup, each departure is torn down or named in a problem, and no machine
 * is left over. Method: a real cluster on a fake provider whose machines are real agents, with a setup and a teardown
 * that fail at random, or always.
 *
 * FLEET_ROUNDS sets how often the pool grows and shrinks.
 *
 * Roles: fleet, hypervisor, ssh-proxy.
 */
import { readFileSync } from 'node:fs'
import t from 'tap'
import { HostSetup } from '../rig/fixtures/roles/host-setup.ts'
import { freePort, unavailable, until } from '../rig/index.ts'
import { isServed } from '../rig/ports.ts'
import { localSettings } from '../rig/steps/local-settings.ts'
import { machinesOf, startPool } from './real-machines.ts'

const ROUNDS = Number(process.env['FLEET_ROUNDS'] ?? 3)
const EMPTY = { minimum: 0, maximum: 0 }

t.test('a pool grows and shrinks with a setup and a teardown that fail at random', async t => {
  const { site, cloud } = await startPool(t, 'a', EMPTY)
  const setup = new HostSetup(site)
  await site.run(`role enable ${setup.path} -l pool=px --set failureRate=0.4`)
  await site.run(`role enable ${setup.witnessPath} -l pool=px`)
  const resize = async (size: number) => {
    await site.run(`pool change px --minimum ${size} --maximum ${size}`)
    return await cloud.settled(size)
  }
  for (let round = 0; round < ROUNDS; round++) for (const size of [1, 0]) await resize(size)
  t.strictSame(
    cloud.created.map(name => setup.journal(name)),
    Array(ROUNDS).fill('setup serve stop teardown')
  )
  t.strictSame(await site.a.problems('not-torn-down'), [])

  const [dead] = await resize(1)
  process.kill(Number(readFileSync(site.path(`${dead?.name}/agent.pid`), 'utf8')), 'SIGKILL')
  await until('its failure', async () => (await site.a.client.members()).some(one => one.condition === 'unreachable'))
  await site.run('pool change px --minimum 0 --maximum 0')
  await site.run(`fleet delete ${dead?.name} --force --yes`)
  await cloud.settled(0)
  t.match(await site.a.problems('not-torn-down'), [{ cause: new RegExp(`^${dead?.name} .* role host-setup did not`) }])
})

t.test('a machine whose setup always fails never serves, and is deleted', { skip: unavailable('sshd') }, async t => {
  const { site, cloud } = await startPool(t, 'a', { ...EMPTY, bootSeconds: 60 })
  const setup = new HostSetup(site)
  const port = await freePort()
  setup.break('setup')
  await site.run('role disable carrier --yes')
  await site.run(`role enable ${setup.path} -l pool=px`)
  for (const role of ['ssh-proxy', 'hypervisor'])
    await site.run(`role enable ${role} -l pool=px --config`, JSON.stringify(localSettings(role, port, site.directory)))
  await site.run('pool change px --minimum 1 --maximum 1')
  const { name } = await until('a machine', async () =>
    (await machinesOf(site)).find(({ state }) => state === 'joined')
  )
  let hasServed = false
  await until(
    'its deletion',
    async () => {
      hasServed ||= await isServed(`127.0.0.1:${port}`)
      return cloud.provider.machines.size === 0
    },
    300_000
  )
  t.strictSame([hasServed, setup.journal(name), cloud.created], [false, 'teardown', [name]])
  t.strictSame(
    (await site.a.client.members()).map(one => one.name),
    ['a']
  )
  await until('the problem', async () =>
    (await site.a.problems()).some(({ cause }) =>
      /did not start: its node was not set up in time: host-setup/.test(cause)
    )
  )
})
