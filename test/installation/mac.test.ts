/**
 * Goal: the tarball installs on macOS, and its command makes and uses a cluster. Method: a container that boots systemd
 * and sshd, and the laptop of mac.ts, which is no real Mac. The steps build on each other.
 *
 * Roles: all.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { newAccessToken } from '@hivemind/api/internal'
import t from 'tap'
import { prepareContainers } from '../rig/hosts/container.ts'
import { ROOT } from '../rig/hosts/installation.ts'
import { prepareSshRoot, SshMachines } from '../rig/hosts/ssh-machines.ts'
import { enterOwnNetwork, expectOk, runSystem, until } from '../rig/index.ts'
import { Internet } from '../rig/programs/internet.ts'
import { deploy, startMachines, type, visit } from '../torture/setup/machines.ts'
import { Mac } from './mac.ts'

const problem = prepareContainers()
if (problem !== false) {
  t.pass('', { skip: problem })
  process.exit()
}
const root = prepareSshRoot('bookworm')
enterOwnNetwork()
const folder = mkdtempSync(join(tmpdir(), 'hm-'))
const built = runSystem(process.execPath, join(ROOT, 'scripts/package.ts'), '--to', join(folder, 'release'))
const internet = new Internet(folder)
await internet.start()
const machines = new SshMachines()
const mac = new Mac(machines.home)
t.teardown(async () => {
  await machines.remove()
  await internet.stop()
  rmSync(folder, { recursive: true })
})
t.before(async () => {
  await internet.offerImages('nginx:alpine')
  await startMachines(machines, internet.trusted, { a: 'bookworm' }, () => root)
})

t.test('npm installs the tarball, whose command refuses to make a node of the Mac', async t => {
  const [tarball = ''] = /.*hivemind-\d.*\.tgz$/m.exec(built) ?? []
  expectOk(await mac.run('npm', 'install', '--global', '--prefix', mac.home, '--offline', tarball))
  t.match(await mac.hivemind(['init']), { code: 78, stderr: /"init" needs Linux.*this is macOS/s })
})

t.test('setup makes a cluster, and a context for both programs', async t => {
  const [debian = ''] = /.*\.deb$/m.exec(built) ?? []
  t.match(await type(mac, `setup root@a --package ${debian} --yes`), /^recovery key /m)
  t.match(expectOk(await mac.run('hivemind-lite', 'nodes')).stdout, /^a /m)
})

t.test('apply deploys the files of the Mac, and app logs shows a request for them', async t => {
  await deploy(machines, ['a'], mac)
  t.match(await visit('a'), /^200 version 1/)
  t.match(await type(mac, 'app logs shop'), /"GET \/ HTTP\/1\.\d" 200/)
})

t.test('backup save checks its file without native code', async t => {
  t.match(await type(mac, 'backup save a.hivebak'), /^checked +all sections/m)
})

t.test('ui gives open a link that signs in to the console', async t => {
  const { child, ended } = mac.startInTerminal('hivemind', 'ui')
  t.teardown(() => child.kill())
  await until('the browser', async () => existsSync(mac.opened) || child.exitCode !== null)
  const { origin, hash } = new URL(/url=(.*)"/.exec(readFileSync(mac.opened, 'utf8'))?.[1] ?? '')
  t.match(await (await fetch(origin)).text(), /console\.js/)
  const token = newAccessToken('ui')
  const body = JSON.stringify({ login: hash.slice(1), hash: token.hash })
  t.equal((await fetch(`${origin}/v1/login`, { method: 'POST', body })).status, 200)
  const members = await fetch(`${origin}/v1/members`, { headers: { authorization: `Bearer ${token.text}` } })
  t.match(await members.text(), /"name":"a"/)
  child.stdin?.write('\u0003') // Ctrl-C
  t.equal((await ended).code, 0)
})
