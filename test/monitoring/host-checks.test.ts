/**
 * Goal: real agents warn of what runs out, expires or is outdated, and a voter lists it. Method: the voter `a` restarts
 * 80 days later. The member `b` stays in the present, runs a copy of Node, and has its own `/run` and package database.
 * Beside them, agents of other clusters lose their file descriptors, their sockets and their address.
 */
import { copyFileSync, existsSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import t from 'tap'
import { commandsOf } from '../rig/clients/remedies.ts'
import { Clock, clocksUnavailable } from '../rig/hosts/clock.ts'
import { BRIDGE, createLan } from '../rig/hosts/network.ts'
import { enterOwnNetwork, networkUnavailable, runSystem, Site, unavailable, until } from '../rig/index.ts'

const skip = unavailable('unshare', 'openssl', 'prlimit') || clocksUnavailable() || networkUnavailable()
if (skip === false) {
  enterOwnNetwork()
  createLan()
}
t.jobs = 3

t.test('the faults of hosts are listed with their causes, and end with their repair', { skip }, async t => {
  const site = new Site({ t })
  const node = site.path('node')
  const pem = site.path('https.pem')
  const { client } = await site.init('a')
  const b = await site.join('b', 'a')
  const problems = async () => (await client.call('problem-list')).items
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -days 90 -subj /CN=a'
  writeFileSync(pem, runSystem('openssl', ...request.split(' ')))
  await site.a.run(`agent https on --listen 127.0.0.1:0 --certificate ${pem} --key ${pem}`)
  t.notMatch(await site.a.run('agent https --pem'), /PRIVATE/, 'a key in the same file is not shown')
  await site.a.run('access-token create ci')
  const { item: joinToken } = await site.a.json('join-token create --ttl 90d')

  await Promise.all([site.a.kill(), site.b.kill()])
  copyFileSync(process.execPath, node)
  const isolate = 'mount -t tmpfs -o size=1m run /run && mount -t tmpfs dpkg /var/lib/dpkg && shift && exec "$0" "$@"'
  await site.a.start({ prefix: new Clock(site.path('a.clock'), '+80d').prefix })
  await site.b.start({ prefix: ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', isolate, node] })
  const onB = (path: string): string => `/proc/${b.pid}/root${path}`
  rmSync(node)
  writeFileSync(node, 'the next release')
  writeFileSync(onB('/var/lib/dpkg/status'), '')
  writeFileSync(onB('/run/filler'), Buffer.alloc(1_020_000))
  renameSync(join(b.dataDir, 'identity.key'), join(b.dataDir, 'moved'))

  const expected = [
    /^warning b is running out of space for \/run /,
    /^critical the data directory of b cannot be used: .*identity\.key is gone$/,
    /^warning the clock of b is \d{7} s behind a$/,
    /^info b still runs outdated versions of updated files \(node\) in the agent$/,
    /^warning the certificate of the HTTPS port of a expires at /,
    /^info the access token ci expires at /,
    /^warning the join token \S+ expires at /
  ]
  for (const pattern of expected) {
    t.ok(
      await until(String(pattern), async () =>
        (await problems()).some(({ severity, cause }) => pattern.test(`${severity} ${cause}`))
      ),
      String(pattern)
    )
  }

  rmSync(onB('/run/filler'))
  renameSync(join(b.dataDir, 'moved'), join(b.dataDir, 'identity.key'))
  await site.a.run('agent https off')
  await site.a.run('access-token revoke ci')
  await site.a.run(`join-token revoke ${joinToken.id} --yes`)
  await until('the repairs', async () => (await problems()).length <= 2)
  t.strictSame(
    (await problems()).map(one => one.type),
    ['clock-differs', 'programs-outdated']
  )
})

t.test('an agent that can open no more files goes on, and a voter lists that', { skip }, async t => {
  const site = new Site({ t })
  const { client } = await site.init('a')
  const { pid } = await site.join('b', 'a')
  runSystem('prlimit', '-p', String(pid), '--nofile=20:')
  await until('the problem', async () =>
    (await client.call('problem-list')).items.some(({ cause }) =>
      /^b is running out of .*open files under the agent's LimitNOFILE/.test(cause)
    )
  )
  runSystem('prlimit', '-p', String(pid), '--nofile=1024:')
  t.equal((await site.b.try('node list')).code, 0)
})

t.test('deleted sockets return, and a lost address is listed with a remedy that works', { skip }, async t => {
  const env: NodeJS.ProcessEnv = {}
  const site = new Site({ env, each: () => ({ address: '10.0.0.2:7400' }) })
  t.teardown(() => site.cleanup.run())
  const lite = site.path('lite.sock')
  env['HIVEMIND_LITE_SOCKET'] = lite
  runSystem('ip', 'address', 'add', '10.0.0.2/24', 'dev', BRIDGE)
  const { client, dataDir } = await site.init('a')
  t.teardown(() => client.close())
  runSystem('find', site.directory, '-type', 's', '-delete')
  runSystem('ip', 'address', 'del', '10.0.0.2/24', 'dev', BRIDGE)
  runSystem('ip', 'address', 'add', '10.0.0.12/24', 'dev', BRIDGE)

  const sockets = [join(dataDir, 'agent.sock'), lite]
  await until('the sockets', () => sockets.every(path => existsSync(path)))
  await t.resolves(json(connect(lite)), 'the socket of hivemind-lite answers')
  t.strictSame(
    sockets.map(path => statSync(path).mode & 0o777),
    [0o660, 0o666]
  )

  const lost = async () => (await client.call('problem-list')).items.find(({ type }) => type === 'address-lost')
  await until('the problem', async () => (await lost()) !== undefined)
  const { cause = '', remedy = '' } = (await lost()) ?? {}
  t.match(cause, /^a listens on 10\.0\.0\.2:7400, /)
  for (const line of commandsOf(remedy, { values: { ADDRESS: '10.0.0.12' } })) await site.a.run(line)
  await until('the new address', async () => (await client.members())[0]?.addresses.join() === '10.0.0.12:7400')
  await until('the end of the problem', async () => (await lost()) === undefined)
})
