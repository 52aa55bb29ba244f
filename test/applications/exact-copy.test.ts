/**
 * Goal: `app cp --archive --delete` makes a volume equal to its source. Method: one real agent; SQLite judges a
 * database that was copied in twice, and rsync a tree that was copied in and out again.
 *
 * Roles: deployer, hypervisor.
 */
import { spawnSync } from 'node:child_process'
import { mkdirSync, readFileSync, statSync } from 'node:fs'
import { DatabaseSync } from 'node:sqlite'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, expectOk, runSystem, unavailable } from '../rig/index.ts'
import { applyFile, appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('rsync', 'setfacl', 'setfattr')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const service = { image: 'box', command: ['/sleep', '600'], stop_signal: 'SIGKILL', storage_opt: { size: '64M' } }
const volume = { 'x-hivemind': { size: '64M' } }
const home = t.testdir({
  'box.tar': dockerArchive({}, [[{ type: 'file', name: 'sleep', text: readFileSync('/bin/busybox') }]]),
  'compose.yaml': JSON.stringify({
    services: {
      web: { ...service, volumes: ['db:/db', 'files:/files'] },
      reader: { ...service, volumes: ['files:/files:ro'] }
    },
    volumes: { db: volume, files: volume }
  }),
  db: {},
  tree: {},
  empty: {}
})
const app = async (verb: string, ...words: readonly string[]) => await site.try('app', verb, 'shop', ...words)
const copy = async (...words: readonly string[]) => await app('cp', '--archive', ...words)

t.before(async () => {
  await site.init('a')
  await site.run('role enable hypervisor')
  await site.run('image import box', `${home}/box.tar`)
  expectOk(await applyFile(site, `${home}/compose.yaml`, ['--yes', '-p', 'shop', '--no-start']))
})

async function countOrders(folder: string): Promise<unknown> {
  expectOk(await copy('web:/db', `${home}/${folder}`))
  const database = new DatabaseSync(`${home}/${folder}/shop.db`)
  try {
    return database.prepare('SELECT count(*) AS orders FROM orders').get()?.['orders']
  } finally {
    database.close()
  }
}

t.test('a database that was copied while it ran has all its orders after a second copy with --delete', async t => {
  const database = new DatabaseSync(`${home}/db/shop.db`)
  const order = (count: number): void => database.exec('INSERT INTO orders VALUES (1);'.repeat(count))
  database.exec('PRAGMA journal_mode = WAL; CREATE TABLE orders (amount)')
  order(10)
  expectOk(await copy(`${home}/db/.`, 'web:/db'))
  order(90)
  database.close()

  t.match(await copy(`${home}/db/.`, 'web:/db'), {
    code: 1,
    stderr: /shop.db-wal is left from the old one.*--delete/
  })
  t.match(await site.try('app start shop'), { code: 6 })
  t.equal(await countOrders('stale'), 10)
  t.match(await copy('--delete', `${home}/db/.`, 'web:/db'), {
    code: 0,
    stdout: /deleted 2 .*: shop.db-shm, shop.db-wal/
  })
  t.equal(await countOrders('exact'), 100)
  t.match(readFileSync(`${site.living.dataDir}/audit.log`, 'utf8'), ' in --delete /db')
})

/** The sparse file is larger than the volume. */
const FILL = `cd "$0"; mkdir -m 2750 photos; mkdir -m 555 closed
  echo data | dd of=sparse bs=1M seek=70 status=none; truncate -s 100M sparse
  echo a > photos/first; ln photos/first closed/second; echo b > "$(printf 'caf\\351')"; ln -s /etc/hosts away
  echo c > payroll; chmod 600 payroll; setfacl -m u:33:rw payroll; setfacl -d -m u:33:rx photos
  echo d > tagged; setfattr -n user.origin -v scanner tagged
  chown -hR 5:6 .; find . -exec touch -h -d 2020-02-02 {} +`
const DROPPED = /not copied: payroll \(ACL\), photos \(default ACL\), tagged \(attribute user.origin\)\n/
const OUTWARD = /^these links point outside the copy, .*: away -> \/etc\/hosts\n$/

t.test('a tree differs after its way in and out only by the ACLs and attributes that were named', async t => {
  runSystem('sh', '-ec', FILL, `${home}/tree`)
  expectOk(await copy(`${home}/db`, 'web:/files/payroll'))
  mkdirSync(`${home}/payroll`)
  t.match(await copy(`${home}/payroll`, 'web:/files/payroll'), {
    code: 0,
    stderr: /the destination exists, so the copy is in \/files\/payroll\/payroll\. /
  })
  t.match(await copy('--delete', `${home}/tree/.`, 'web:/files'), { code: 10, stdout: DROPPED })
  t.match(await copy('web:/files', `${home}/back`), { code: 0, stderr: OUTWARD })
  const differences = (options: string): string[] =>
    runSystem('rsync', options, '--delete', `${home}/tree/`, `${home}/back/`).split('\n').filter(Boolean)
  t.strictSame(differences('-niaHAXc'), ['.f...p...a. payroll', '.f........x tagged', '.d.......a. photos/'])
  t.ok(statSync(`${home}/back/sparse`).blocks < 64)
  const mayRead = (path: string): boolean =>
    spawnSync('setpriv', ['--reuid=7', '--regid=6', '--clear-groups', 'cat', path], { cwd: `${home}/back` }).status ===
    0
  t.strictSame(['payroll', 'tagged'].map(mayRead), [false, true])
})

t.test('--delete is refused wherever it could destroy more than was meant', async t => {
  mkdirSync(`${home}/empty/lost+found`)
  t.match(await app('cp', '--delete', `${home}/db/.`, 'web:/db'), { code: 2, stderr: /needs --archive/ })
  t.match(await copy('--delete', 'web:/db/.', `${home}/tree`), { code: 2, stderr: /only into a service/ })
  t.match(await copy('--delete', `${home}/empty/.`, 'web:/db'), {
    code: 1,
    stderr: /has no files, so --delete would delete everything\n +state +nothing was changed/
  })
  t.match(await copy(`${home}/missing`, 'web:/db'), { code: 1, stderr: /state +nothing was changed/ })
  t.match(await copy('--delete', `${home}/db/`, 'web:/files/db'), {
    code: 2,
    stderr: `: hivemind app cp shop ${home}/db/. web:/files/db --archive --delete\n`
  })
  expectOk(await app('start', '--wait', '2m'))
  t.match(await copy('--delete', `${home}/db/.`, 'web:/files'), { code: 6, stderr: /hivemind app stop shop web/ })
  expectOk(await app('stop', 'web', '--wait', '2m'))
  t.match(await copy('--delete', `${home}/db/.`, 'web:/files'), { code: 6, stderr: /hivemind app stop shop reader/ })
  expectOk(await copy('reader:/files/tagged', `${home}/tagged`))
  expectOk(await copy('--delete', `${home}/db/.`, 'web:/db'))
})
