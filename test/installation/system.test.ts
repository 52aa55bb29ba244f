/**
 * Goal: the Debian package and its service do what docs/how-to/install.md says, from the installation to the purge.
 * Method: a container that boots systemd and sshd, which `setup` installs and `upgrade run` upgrades. Its steps build
 * on each other. `npm run torture -- --setup` has the same with several machines and with faults.
 *
 * Roles: all.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { prepareContainers } from '../rig/hosts/container.ts'
import { createLan } from '../rig/hosts/network.ts'
import { prepareSshRoot, SshMachines } from '../rig/hosts/ssh-machines.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { checkSystemdGuest } from './systemd-guest.ts'
import { checkLimits } from './systemd-limits.ts'

const ROOT = join(import.meta.dirname, '../..')
const ADDRESS = '10.9.9.1'
const ROLE = `import { defineRole } from '@hivemind/role'
import * as z from 'zod'
export const role = defineRole({
  name: 'sleeper', version: '1.0.0', holders: 'every', degraded: 'continue', config: z.object({}),
  processes: { sleep: { about: 'sleeps', command: ['/bin/sleep', '100000'] } },
  select: () => null, reconcile: async () => {}
})
`

const problem = prepareContainers()
if (problem !== false) {
  t.pass('', { skip: problem })
  process.exit()
}
const root = prepareSshRoot('bookworm')
enterOwnNetwork()
createLan()
const folder = mkdtempSync(join(tmpdir(), 'hm-'))
const machines = new SshMachines()
const container = machines.add('a', root)
t.teardown(async () => {
  await machines.remove()
  rmSync(folder, { recursive: true })
})

const isActive = async (): Promise<boolean> => container.try('systemctl is-active hivemind') === 'active'
const isHealthy = async (): Promise<boolean> => /HEALTHY/.test(container.try('hivemind status'))
const mainPid = (): string => container.run('systemctl show --property=MainPID --value hivemind')
const sleeperPid = (): string => container.run('pidof sleep')
const addAddress = (): string => container.run(`ip address add ${ADDRESS}/24 dev lo`)

const next = join(folder, 'next.deb')
let first = ''
let upgrade = ''
t.before(async () => {
  const words = [join(ROOT, 'scripts/package.ts'), '--to', folder, '--only', 'deb']
  const [path = ''] = execFileSync(process.execPath, words, { encoding: 'utf8' }).match(/.*\.deb$/m) ?? []
  first = path
  await machines.boot('a')
  const tree = join(folder, 'next')
  execFileSync('dpkg-deb', ['-R', path, tree])
  const control = join(tree, 'DEBIAN/control')
  writeFileSync(control, readFileSync(control, 'utf8').replace(/^Version: .*$/m, '$&+next'))
  execFileSync('dpkg-deb', ['-Znone', '--build', tree, next], { stdio: 'ignore' })
  upgrade = container.copyIn(next)
})

t.test('dpkg unpacks nothing on a machine that lacks a library of Node', async t => {
  t.match(container.try(`dpkg -i ${upgrade}`), /libatomic1 is not installed/)
  t.equal(container.try('test -e /usr/lib/hivemind || echo absent'), 'absent')
})

t.test('setup makes a cluster of a machine with only sshd, and a second run changes nothing', async t => {
  const setup = ['setup', 'root@a', '--package', first]
  t.match(await machines.hivemind(setup), { stderr: /opens port 7443.*admin's token.*HIVE_CLI_UNCONFIRMED/s })
  t.match(await machines.hivemind([...setup, 'root@10.0.0.1']), { code: 9, stderr: /same machine as root@a/ })
  container.run('test ! -e /var/lib/hivemind && test ! -e /var/log/hivemind-setup.log')
  t.match(expectOk(await machines.hivemind([...setup, '--yes'])).stdout, /^recovery key /m)
  t.match(expectOk(await machines.hivemind(['node', 'list'])).stdout, /^a /m, 'the context works')
  t.equal(container.try('systemctl is-enabled nginx'), 'disabled')
  const pid = mainPid()
  t.notMatch(expectOk(await machines.hivemind([...setup, '--yes'])).stdout, /recovery key/)
  const refused = await machines.hivemind([...setup, '--yes', '--cluster', 'other'])
  t.match(refused, { code: 9, stderr: /another cluster/ })
  const [, id = ''] = /add --cluster (\w+)/.exec(refused.stderr) ?? []
  t.notMatch(expectOk(await machines.hivemind([...setup, '--yes', '--cluster', id])).stdout, /recovery key/)
  t.match(expectOk(await machines.hivemind(['node', 'list', '--context', id])).stdout, /^a /m, 'as on another computer')
  t.equal(mainPid(), pid)
})

t.test('upgrade run saves a backup, keeps changed settings, and leaves a package that leads back', async t => {
  const version = (): string => container.run('dpkg-query --show hivemind')
  container.run('echo PASSWORD=private >> /etc/hivemind/environment && rm /etc/needrestart/conf.d/hivemind.conf')
  expectOk(await machines.hivemind(['upgrade', 'run', '--package', next, '--yes']))
  t.match(version(), /\+next$/)
  container.run('hivemind backup verify /var/backups/hivemind/before-upgrade-* && rm -r /var/backups/hivemind')
  container.run('dpkg -i /var/lib/hivemind-setup/previous.deb && grep PASSWORD /etc/hivemind/environment')
  t.notMatch(version(), /next/)
})

t.test('a new installation waits for a cluster, and becomes a member without a restart', async t => {
  container.run(`dpkg --remove hivemind && rm -r /var/lib/hivemind && dpkg --purge hivemind &&
    dpkg -i ${container.copyIn(first)}`)
  t.ok(await isActive())
  t.match(container.run('stat -c %a /var/lib/hivemind'), '700')
  const pid = mainPid()
  addAddress()
  container.run(`hivemind init --name a --listen ${ADDRESS}:7400`)
  t.ok(await isHealthy())
  t.equal(mainPid(), pid)
})

t.test('every account sees status, nodes and health, and nothing else', async t => {
  const asNobody = (line: string): string => container.try(`runuser -u nobody -- ${line} 2>&1`)
  t.match(asNobody('hivemind-lite'), /HEALTHY +leader a/)
  t.match(asNobody('hivemind-lite nodes'), /^a .* yes /m)
  t.match(asNobody('hivemind-lite health'), /^OK - /)
  t.match(asNobody('hivemind-lite log'), /HIVE_API_FORBIDDEN/)
  t.notMatch(asNobody('hivemind status --data-dir /var/lib/hivemind'), /HEALTHY/)
  container.run('systemctl stop hivemind')
  t.match(asNobody('hivemind-lite'), /sudo hivemind doctor/)
  container.run('systemctl start hivemind')
  await until('the agent', async () => /HEALTHY/.test(asNobody('hivemind-lite')))
})

t.test('one signal stops the agent cleanly, and managed processes survive it', async t => {
  writeFileSync(join(folder, 'index.ts'), ROLE)
  const manifest = { name: 'sleeper', version: '1.0.0', type: 'module', exports: './index.ts' }
  writeFileSync(join(folder, 'package.json'), JSON.stringify(manifest))
  container.run('mkdir -p /opt/sleeper')
  for (const name of ['index.ts', 'package.json'])
    container.run(`mv ${container.copyIn(join(folder, name))} /opt/sleeper`)
  container.run('hivemind role enable /opt/sleeper && hivemind process add sleeper --on a')
  const sleeper = sleeperPid()
  container.run('systemctl stop hivemind')
  t.equal(container.run('systemctl show --property=Result --value hivemind'), 'success')
  t.equal(container.try('systemctl is-active hivemind'), 'inactive')
  t.equal(sleeperPid(), sleeper)
  container.run('systemctl start hivemind')
  await until('the agent', isHealthy)
  t.equal(sleeperPid(), sleeper)
})

t.test('a killed agent is started again', async t => {
  const pid = mainPid()
  const sleeper = sleeperPid()
  container.run(`kill -9 ${pid}`)
  await until('the agent', async () => mainPid() !== pid && (await isActive()) && (await isHealthy()))
  t.equal(sleeperPid(), sleeper)
})

t.test('hivemind agent stop is not undone by systemd, and agent start starts the service', async t => {
  container.run('hivemind agent stop')
  await until('systemd', async () => container.try('systemctl is-active hivemind') === 'inactive')
  t.match(container.run('hivemind agent start'), new RegExp(`started, pid ${mainPid()}$`))
  await until('the service', isActive)
})

t.test('a join right after a refused one, and a restored node, run in the service', async t => {
  const other = 'hivemind --data-dir /srv/other'
  const join = `hivemind join ${ADDRESS}:7500 --name a --listen ${ADDRESS}:7400 --token-file /srv/token`
  const reset = 'hivemind agent stop && hivemind agent reset --yes'
  const agentPid = (): string => container.run('cat /var/lib/hivemind/agent.pid')
  container.run(`hivemind backup save /srv/a.hivebak && ${reset} && systemctl start hivemind`)
  container.run(`${other} init --name other --listen ${ADDRESS}:7500 && ${other} join-token create > /srv/token`)
  t.match(container.run(`${join} --voter 2>&1; ${join}`), /HIVE_TOKEN_NOT_FOR_VOTER.*a joined/s)
  t.equal(agentPid(), mainPid())
  container.run(`${reset} && ${other} agent stop`)
  container.run(`hivemind backup restore /srv/a.hivebak --name a --listen ${ADDRESS}:7400 && hivemind agent start`)
  t.equal(agentPid(), mainPid())
  container.run('hivemind backup resume')
})

t.test('the backup service writes a file that only root can read', async t => {
  container.run('systemctl start hivemind-backup')
  t.match(container.run('stat -c "%a %n" /var/backups/hivemind/*'), /^600 .*\.hivebak$/)
})

t.test('after a reboot the agent waits for its address', async t => {
  await container.powerOff()
  await container.boot()
  await until('the agent to wait', async () => /Status: "waiting/.test(container.try('systemctl status hivemind')))
  t.equal(container.try('systemctl is-active hivemind'), 'activating')
  await until('the service for guests', async () => container.try('systemctl is-active hivemind-guests') === 'active')
  addAddress()
  await until('the agent', isHealthy)
  t.equal(container.run('systemctl show --property=NRestarts --value hivemind'), '0')
})

t.test('an upgrade restarts a running agent, and leaves a stopped one alone', async t => {
  const pid = mainPid()
  container.run(`dpkg -i ${upgrade}`)
  t.ok(await isActive())
  t.not(mainPid(), pid)
  container.run(`systemctl stop hivemind && dpkg -i ${upgrade}`)
  t.notOk(await isActive())
  container.run('systemctl start hivemind')
})

t.test('removal stops the agent and its processes, and only an answer lets a purge delete the data', async t => {
  await until('the agent', isHealthy)
  container.run('hivemind process add sleeper --on a')
  t.match(sleeperPid(), /^\d+$/)
  container.run('dpkg --remove hivemind')
  t.equal(container.try('pidof node MainThread sleep'), '')
  container.run(`dpkg -i ${upgrade}`)
  await until('the agent after another installation', isHealthy)
  t.match(container.run('dpkg --purge hivemind'), /the data of this node stays/)
  container.run('test -e /var/lib/hivemind/identity.key')
  container.run(`dpkg -i ${upgrade}`)
  const purge = 'echo yes | DEBIAN_FRONTEND=teletype TERM=dumb script -qec "dpkg --purge hivemind" /dev/null'
  t.match(container.run(purge), /Delete the data of this cluster node\?/)
  container.run('test ! -e /var/lib/hivemind')
  container.run(`dpkg -i ${upgrade}`)
  container.run('echo hivemind hivemind/purge-data boolean true | debconf-set-selections')
  container.run('dpkg --purge hivemind')
  container.run('test ! -e /var/lib/hivemind && test ! -e /etc/hivemind')
})

t.test('as a guest, Debian boots systemd with the rights of any container, and shuts down cleanly', checkSystemdGuest)

t.test('a process stays in its control groups whatever systemd does', checkLimits)
