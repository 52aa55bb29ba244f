/** Goal: the behaviour of Docker comes with a service's next revision, and its dangerous options need an admin. */
import { JOBS, KEPT_WRITES, LONG_ARGUMENTS, RUNTIME_OPTIONS } from '@hivemind/contracts'
import t from 'tap'
import { ADMIN, changesIn, Deployer } from '../deployer.ts'

t.test('runtime options are refused until the upgrade is finished', async t => {
  t.match((await new Deployer().plan({ web: { runtime: {} } })).refusals, [/hivemind upgrade finish/])
})

t.test('an argument that release 0.1.7 cannot read is refused until the upgrade is finished', async t => {
  const command = ['x'.repeat(4_097)]
  for (const container of [{ command }, { entrypoint: command }, { healthCheck: { command } }]) {
    const deployer = new Deployer().finishUpgrade()
    t.match((await deployer.plan({ web: { container } })).refusals, [/release 0\.1\.7 .* hivemind upgrade finish$/])
    t.strictSame((await deployer.plan({ web: { container: { command: ['x'.repeat(4_096)] } } })).refusals, [])
    deployer.role.apply({ capabilities: [LONG_ARGUMENTS] })
    t.strictSame((await deployer.plan({ web: { container } })).refusals, [])
  }
})

t.test('the keys of a mount are refused until the upgrade from 0.1.8 is finished', async t => {
  const deployer = new Deployer().finishUpgrade()
  const web = { runtime: { mountOptions: { '/cache': { scratch: true } } } } as const
  t.match((await deployer.plan({ web })).refusals, [/release 0\.1\.8 .* hivemind upgrade finish$/])
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, KEPT_WRITES] })
  t.strictSame((await deployer.plan({ web })).refusals, [])
})

t.test('a run is refused if its command does not fit beside a long entry point', async t => {
  const deployer = new Deployer()
  deployer.role.apply({ capabilities: [RUNTIME_OPTIONS, JOBS, LONG_ARGUMENTS] })
  await deployer.deploy({ web: { container: { entrypoint: ['x'.repeat(13_000)] } } })
  const run = async (length: number) =>
    await deployer.order('run', { service: 'web', command: ['y'.repeat(length)] }, ADMIN)
  await t.rejects(run(4_000), /with this command, web exceeds 14336 bytes/)
  await t.resolves(run(100))
})

t.test('a service of 0.1.2 stays as it is, unless its file has more than keys that were ignored', async t => {
  const deployer = new Deployer().finishUpgrade()
  await deployer.deploy({ web: {} })
  const runtime = { init: true, ulimits: { memlock: { soft: -1, hard: -1 } }, sysctls: { 'net.core.somaxconn': '511' } }
  const plan = await deployer.plan({ web: { runtime } })
  t.match(plan, { changed: false, refusals: { length: 0 }, notes: [/release 0\.1\.2.*: web$/] })
  t.same(changesIn(await deployer.plan({ web: { runtime: { groupAdd: ['video'] } } })), ['web change: groupAdd'])
  await deployer.deploy({ web: { runtime: { init: true }, content: 'v2' } })
  t.same(changesIn(await deployer.plan({ web: { runtime: {}, content: 'v2' } })), ['web change: init'])
  t.same(changesIn(await deployer.plan({ web: { content: 'v2' } })), ['web keep'], 'with the command of 0.1.2')
  t.same(changesIn(await deployer.order('rollback')), ['web change: image, behaviour and limits (as in release 0.1.2)'])
})

t.test('options that reach beyond the container need an admin', async t => {
  const deployer = new Deployer().finishUpgrade()
  const limit = { soft: 1, hard: 1 }
  for (const runtime of [
    { hostNetwork: true },
    { pidsLimit: 16_385 },
    { pidsLimit: -1 },
    ...['memlock', 'nice', 'rtprio'].map(name => ({ ulimits: { [name]: limit } }))
  ]) {
    t.match((await deployer.plan({ web: { runtime, networks: [] } })).refusals, [/only an admin/])
    t.same((await deployer.plan({ web: { runtime, networks: [] } }, ADMIN)).refusals, [])
  }
  t.same((await deployer.plan({ web: { runtime: { pidsLimit: 16_384, ulimits: { nofile: limit } } } })).refusals, [])
})

t.test('nobody can order a sysctl that changes the node', async t => {
  const deployer = new Deployer().finishUpgrade()
  for (const runtime of [
    { sysctls: { 'vm.swappiness': '1' } },
    { hostNetwork: true, sysctls: { 'net.ipv4.ip_forward': '1' } }
  ])
    await t.rejects(deployer.plan({ web: { runtime, networks: [] } }, ADMIN), /sysctls/)
})

t.test('services that share a network namespace cannot be scaled up', async t => {
  const deployer = new Deployer().finishUpgrade()
  const runtime = { networkOf: 'vpn' }
  await t.rejects(deployer.plan({ vpn: { runtime, replicas: 2 }, web: { runtime, networks: [] } }), /one replica each/)
  await deployer.deploy({ vpn: { runtime }, web: { runtime, networks: [] } })
  await t.rejects(deployer.order('scale', { replicas: { web: 2 } }), /shares a network namespace/)
})
