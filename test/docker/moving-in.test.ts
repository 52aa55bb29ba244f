/**
 * Goal: the commands of docs/start/migrating.md move a stack from a running Docker, with equal files, owners and rows.
 * Method: the real Docker and one real agent run nginx, php-fpm and MariaDB, with a named volume and a full `./data`.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import { chmodSync, cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { buildImage, unpackPhp } from '../rig/fixtures/images/debian-images.ts'
import { enterOwnNetwork, expectOk, runSystem, unavailable, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable, balancersOf } from '../rig/steps/applications.ts'
import { Docker, installDocker } from './engines/docker.ts'

const skip = appsUnavailable() || unavailable('mariadbd', 'iptables', 'mkfs.btrfs', 'micromamba')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
installDocker()
unpackPhp()
enterOwnNetwork()

const site = appSite({ t })
const home = mkdtempSync(site.path('moving-in-'))
cpSync(join(import.meta.dirname, 'stacks/guest-book'), home, { recursive: true })
chmodSync(`${home}/index.php`, 0o644)

const project = { name: 'blog', file: `${home}/compose.yaml`, variables: {} }
const LIST = [
  'sh',
  '-c',
  'cd /data; (find . -exec stat -c "%N %u:%g %a" {} +; find . -type f -exec md5sum {} +) | sort'
]
const FILL = `cd /data; mkdir -m 2770 2026 empty; head -c 5000000 /dev/urandom > 2026/photo; echo x > 'a key'
  chmod 600 'a key'; ln -s 2026 latest; ln -s /etc away; chown -hR 33:33 .; chown 3000000:7 'a key'`

const app = async (verb: string, ...words: readonly string[]) => await site.try('app', verb, 'blog', ...words)
const visit = (query = ''): string =>
  runSystem('curl', '-sS', '-H', 'Host: blog.example.com', `http://${balancersOf(site)[0]}/${query}`).trim()

t.test('five commands move the stack', async t => {
  const host = { network: site.network, name: 'b' }
  const docker = await Docker.start(site.cleanup, { host, storage: 'overlay2', hasOwnDisk: false })
  await site.init('a')
  await site.run('role enable hypervisor')
  for (const name of ['mariadb', 'php', 'nginx'] as const) {
    const archive = `${home}/${name}.tar`
    buildImage(name, archive)
    await Promise.all([docker.importImage(name, archive), site.run('image import', name, archive)])
  }
  expectOk(await docker.up(project))
  expectOk(await docker.exec(project, 'php', ['sh', '-ec', FILL]))
  const fetch = async (query: string) =>
    await docker.exec(project, 'web', ['wget', '-qO-', `http://127.0.0.1/${query}`])
  await until('the old site', async () => (await fetch('')).code === 0)
  for (const name of ['ann', 'bob']) expectOk(await fetch(`?name=${name}`))
  const files = expectOk(await docker.exec(project, 'php', LIST)).stdout

  t.match(await applyFile(site, project.file, ['-f', `${home}/cluster.yaml`, '--no-start', '--yes']), {
    code: 0,
    rollout: { outcome: 'stopped' }
  })
  await docker.command('stop', 'blog-web-1', 'blog-php-1', 'blog-db-1')
  expectOk(await app('cp', '--archive', `${home}/data/.`, 'php:/data'))
  expectOk(await app('cp', '--archive', `${docker.directory}/data/volumes/blog_db/_data/.`, 'db:/var/lib/mysql'))
  expectOk(await app('start', '--wait', '3m'))

  t.equal(await site.run('app exec blog php --', ...LIST), files)
  t.equal(visit('?name=cy'), 'ann=ann bob=bob cy=cy')
})

t.test('a stopped service takes nothing outside its volumes, and no devices or setuid bits', async t => {
  expectOk(await app('stop', '--wait', '3m'))
  t.match(await appStatus(site, 'blog'), { state: 'stopped' })
  t.match(await app('cp', project.file, 'php:/tmp'), { stderr: /is not in a writable volume/ })
  t.match(await app('cp', project.file, 'php:/data/away'), { stderr: /\/etc\/compose.yaml is not in a volume/ })
  runSystem('sh', '-ec', 'mkdir "$0"; cd "$0"; mknod null c 1 3; install -m 6755 -o 5 -g 6 /dev/null su', `${home}/odd`)
  t.match(await app('cp', '-a', `${home}/odd`, 'php:/data'), { code: 6, stderr: /put the files into \/data\/odd/ })
  t.match(await app('cp', '-a', `${home}/odd/.`, 'php:/data/odd'), { code: 10, stdout: /null: it is a special file/ })
})

t.test('a broken copy keeps the service stopped until it is repeated', async t => {
  mkdirSync(`${home}/more`)
  for (const name of ['dan', 'empty']) writeFileSync(`${home}/more/${name}`, '')
  t.match(await app('cp', `${home}/more/.`, 'php:/data'), {
    code: 1,
    stderr: /empty exists, and is no plain file/
  })
  t.match(await app('start'), { stderr: /the copy to php:\/data has broken off/ })
  rmSync(`${home}/more/empty`)
  expectOk(await app('cp', `${home}/more/.`, 'php:/data'))
  expectOk(await app('cp', '-a', 'php:/data/odd', `${home}/back`))
  expectOk(await app('start', '--wait', '3m'))
  t.equal(visit(), 'ann=ann bob=bob cy=cy')
  t.equal(await site.run('app exec blog php -- stat -c', '%u:%g %a', '/data/odd/su'), '5:6 755\n')
  t.strictSame([readdirSync(`${home}/back`), statSync(`${home}/back/su`).uid], [['su'], 5])
})
