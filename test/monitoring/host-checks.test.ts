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
import { clocksUnavailable, SystemClocks } from '../rig/hosts/clock.ts'
import { commandsOf } from '../remedies/case.ts'
import { runSystem, unavailable } from '../rig/cleanup.ts'
import { expectOk, Fleet, until } from '../rig/fleet.ts'
import { BRIDGE, createLan, enterOwnNetwork, networkUnavailable } from '../rig/hosts/network.ts'

const skip = unavailable('unshare', 'openssl', 'prlimit') || clocksUnavailable() || networkUnavailable()
if (skip === false) {
  enterOwnNetwork()
  createLan()
}
t.jobs = 3

t.test('the faults of hosts are listed with their causes, and end with their repair', { skip }, async t => {
  const fleet = new Fleet()
  t.teardown(() => fleet.stop())
  const type = async (line: string) => expectOk(await fleet.run('a', line.split(' ')))
  const node = join(fleet.directory, 'node')
  const pem = join(fleet.directory, 'https.pem')
  const { client } = await fleet.init('a')
  const b = await fleet.join('b', 'a')
  const problems = async () => (await client.call('problem-list')).items
  const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -days 90 -subj /CN=a'
  writeFileSync(pem, runSystem('openssl', ...request.split(' ')))
  await type(`agent https on --listen 127.0.0.1:0 --certificate ${pem} --key ${pem}`)
  t.notMatch((await type('agent https --pem')).stdout, /PRIVATE/, 'a key in the same file is not shown')
  await type('access-token create ci')
  const { item: joinToken } = JSON.parse((await type('join-token create --ttl 90d -o json')).stdout)

  await Promise.all([fleet.kill('a'), fleet.kill('b')])
  copyFileSync(process.execPath, node)
  const isolate = 'mount -t tmpfs -o size=1m run /run && mount -t tmpfs dpkg /var/lib/dpkg && shift && exec "$0" "$@"'
  await fleet.start('a', { prefix: new SystemClocks(fleet.directory).prefix('a', '+80d') })
  await fleet.start('b', { prefix: ['unshare', '--mount', '--propagation', 'slave', 'sh', '-c', isolate, node] })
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
    /^info b still runs replaced files \(node\) in the agent$/,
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
  await type('agent https off')
  await type('access-token revoke ci')
  await type(`join-token revoke ${joinToken.id} --yes`)
  await until('the repairs', async () => (await problems()).length <= 2)
  t.strictSame(
    (await problems()).map(one => one.type),
    ['clock-differs', 'programs-outdated']
  )
})

t.test('an agent that can open no more files goes on, and a voter lists that', { skip }, async t => {
  const fleet = new Fleet()
  t.teardown(() => fleet.stop())
  const { client } = await fleet.init('a')
  const { pid } = await fleet.join('b', 'a')
  runSystem('prlimit', '-p', String(pid), '--nofile=20:')
  await until('the problem', async () =>
    (await client.call('problem-list')).items.some(({ cause }) =>
      /^b is running out of .*open files under the agent's LimitNOFILE/.test(cause)
    )
  )
  runSystem('prlimit', '-p', String(pid), '--nofile=1024:')
  t.equal((await fleet.run('b', ['node', 'list'])).code, 0)
})

t.test('deleted sockets return, and a lost address is listed with a remedy that works', { skip }, async t => {
  const env: NodeJS.ProcessEnv = {}
  const fleet = new Fleet(env, () => ({ address: '10.0.0.2:7400' }))
  t.teardown(() => fleet.killAll())
  const lite = join(fleet.directory, 'lite.sock')
  env['HIVEMIND_LITE_SOCKET'] = lite
  runSystem('ip', 'address', 'add', '10.0.0.2/24', 'dev', BRIDGE)
  const { client, dataDir } = await fleet.init('a')
  t.teardown(() => client.close())
  runSystem('find', fleet.directory, '-type', 's', '-delete')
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
  for (const line of commandsOf(remedy, { from: 'agent', raises: [], values: { ADDRESS: '10.0.0.12' } }))
    expectOk(await fleet.run('a', line.split(' ')))
  await until('the new address', async () => (await client.members())[0]?.addresses.join() === '10.0.0.12:7400')
  await until('the end of the problem', async () => (await lost()) === undefined)
})
