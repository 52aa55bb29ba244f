/**
 * Goal: after all nodes are destroyed, the bucket and two keys bring back the cluster, its application, its images and
 * its data. A restored cluster writes nothing there until an admin confirms. Method: real agents, restic and an S3
 * server; the machines lose their processes and their data directories.
 *
 * Roles: backup, deployer, hypervisor, nginx.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { newRecoveryKey } from '@hivemind/api/internal'
import { BACKUP_ROLE, type BackupEntry } from '@hivemind/contracts'
import { clusterAccess, keyIdOf, listSnapshots, type ResticAccess, restic } from '@hivemind/system/restic'
import t from 'tap'
import { get } from '../rig/clients/load.ts'
import { APP, DB, migrationsAt, Shop } from '../rig/fixtures/shop.ts'
import { type CommandResult, enterOwnNetwork, expectOk, unavailable, until } from '../rig/index.ts'
import { S3_KEYS, S3Server, s3Unavailable } from '../rig/programs/s3.ts'
import { applyFile, appSite, appsUnavailable, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable() || unavailable('restic', 'mkfs.btrfs') || s3Unavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })
const { network } = site
const s3 = await S3Server.create(site.cleanup, network.ip('client'))

const NEW_KEYS = { ...S3_KEYS, AWS_SECRET_ACCESS_KEY: 'issued-after-the-loss' }
const newKeysFile = site.path('new.env')
writeFileSync(
  newKeysFile,
  Object.entries(NEW_KEYS)
    .map(([name, value]) => `export ${name}="${value}"\r\n`)
    .join('')
)
let recoveryKey = ''

async function rotate(): Promise<void> {
  recoveryKey = (await site.json('secret rotate')).item.recoveryKey
}

const withKeys = (keysFile: string): string[] => [s3.repository, '--keys-file', keysFile, '--recovery-key-file', '-']

const enable = async (keysFile: string, words: readonly string[] = [], key = recoveryKey): Promise<CommandResult> =>
  await site.try('backup enable', ...withKeys(keysFile), ...words, { input: key })

const listed = async (name: string): Promise<BackupEntry[]> => (await site.json('backup list', name)).items

const ofCluster = (): ResticAccess => clusterAccess({ location: s3.repository, keys: NEW_KEYS }, recoveryKey)

t.test('backup enable refuses wrong keys, and with the right ones backs up the cluster', async t => {
  await site.init('a')
  await rotate()
  t.match(await site.try('backup list'), { code: 2, stderr: /backups are not enabled/ })
  t.match(await enable(s3.keysFile, [], newRecoveryKey()), { stderr: /not the current recovery key/ })
  t.match(await enable(newKeysFile), { stderr: /the server rejected the access keys/ })
  t.notMatch(await site.run('secret list'), BACKUP_ROLE)
  t.match(expectOk(await enable(s3.keysFile)).stdout, /backups go to s3:.*\nbacked up cluster\/\w+: 2 files/)
})

t.test('a volume and the images of its release are backed up by themselves, and on request', async t => {
  await site.run('role enable hypervisor --on a --detach')
  const file = new Shop(site.directory).write('1')
  writeFileSync(
    file,
    readFileSync(file, 'utf8')
      .replace('replicas: 3', 'replicas: 1')
      .replace('data: {}', 'data: { x-hivemind: { backup: hourly, size: 64M } }')
  )
  expectOk(await applyFile(site, file, ['--yes']))
  await until('a backup of the volume, and one of the images', async () => (await listed(APP)).length === 2)
  await get(network.ip('a'), DB, '/cgi-bin/migrations?kept')
  t.match(await site.run('app backup', APP), /backed up shop_data: \d+ files/)
  t.match(await site.run('backup list'), /\ncluster .*\napp\/shop .* shop_data\n/s)
  t.match(await site.try('app backup shoe'), { code: 5 })
})

t.test('no hypervisor may read a password while it has no job, and no log has a key', async t => {
  const { items } = await site.living.client.call('secret-list')
  t.same(
    items.filter(({ name }) => name.startsWith(BACKUP_ROLE)).map(({ roles }) => roles),
    [[BACKUP_ROLE], [BACKUP_ROLE]]
  )
  const logs = ['agent.log', 'audit.log'].map(name => readFileSync(join(site.living.dataDir, name), 'utf8')).join()
  for (const key of [recoveryKey, S3_KEYS.AWS_SECRET_ACCESS_KEY]) t.notOk(logs.includes(key))
})

const passwordsIn = async (access: ResticAccess) =>
  JSON.parse(await restic(access, ['dump', 'latest', '/passwords.json']))
let firstBackup = ''

t.test('after a rotation, the old key opens no new backup', async t => {
  firstBackup = (await site.json('app backup', APP)).item.name
  const old = { ...ofCluster(), keys: S3_KEYS }
  const { [`app/${APP}`]: password } = await passwordsIn(old)
  const oldFolder = { repository: `${s3.repository}/app/${APP}`, password, keys: S3_KEYS }
  const before = await Promise.all([old, oldFolder].map(async one => await listSnapshots(one)))
  await rotate()
  await get(network.ip('a'), DB, '/cgi-bin/migrations?rotated')
  await site.run('app backup', APP)
  t.same(await Promise.all([old, oldFolder].map(async one => await listSnapshots(one))), before)
  for (const repository of [`${oldFolder.repository}@${keyIdOf(recoveryKey)}`, ofCluster().repository])
    for (const known of [password, old.password])
      await t.rejects(listSnapshots({ repository, password: known, keys: S3_KEYS }), /password does not open/)
})

t.test('after another rotation and the loss of all, two commands bring the site back on new machines', async t => {
  await site.a.run('app env set bank KEY', { input: 'kept' })
  await rotate()
  await loseNode(site, 'a')
  site.a.client.close()
  site.nodes.delete('a')
  await s3.kill()
  await s3.start(NEW_KEYS.AWS_SECRET_ACCESS_KEY)
  const before = await listSnapshots(ofCluster())

  const { dataDir, address } = await site.add('b')
  mkdirSync(dataDir, { mode: 0o700 })
  const { pid } = site.b.launch({ more: ['--standby'] })
  await until('the waiting service', async () => existsSync(join(dataDir, 'agent.pid')))
  const restore = async (input: string): Promise<CommandResult> =>
    await site.b.try('backup restore', ...withKeys(newKeysFile), '--name', 'b', '--listen', address, {
      input,
      prefix: network.prefix('b')
    })
  t.match(await restore(newRecoveryKey()), { code: 1, stderr: /no backup for this recovery key/ })
  t.notMatch(expectOk(await restore(recoveryKey)).stdout, 'nowhere')
  t.equal(site.b.adoptAgent().pid, pid, 'the service has taken over')
  await site.join('c', 'b')
  await site.run('app restore', APP, '--yes')
  t.same(await until('the site', async () => await migrationsAt(network.ip('b'))), ['1', 'kept', 'rotated'])
  await site.run('app restore', APP, '--at', firstBackup, '--yes')
  t.same(await until('the site', async () => await migrationsAt(network.ip('b'))), ['1', 'kept'], 'of the first key')
  const bank = 'services: { web: { image: bank, environment: [KEY] } }'
  t.match(
    await site.b.try('plan -p bank -f -', { input: bank }),
    { code: 0, stdout: /these variables are stored.*: KEY$/m },
    'a stored variable can be read again'
  )

  t.match(await site.try('app backup', APP), { stderr: /only reads the repository/ })
  t.match(await enable(newKeysFile), { stderr: /add --yes/ })
  t.same(await listSnapshots(ofCluster()), before)
})

t.test('after the confirmation backups go on, and plain restic reads them with the recovery key', async t => {
  expectOk(await enable(newKeysFile, ['--yes']))
  await get(network.ip('b'), DB, '/cgi-bin/migrations?later')
  await site.run('app backup', APP)
  const [{ folder, password }] = (await passwordsIn(ofCluster())).folders[`app/${APP}`]
  const out = site.path('out')
  await restic({ repository: `${s3.repository}/${folder}`, password, keys: NEW_KEYS }, [
    'restore',
    'latest',
    '--host',
    'shop_data',
    '--target',
    out
  ])
  t.equal(readFileSync(join(out, 'volume/data/migrations'), 'utf8'), '1\nkept\nlater\n')
  await t.rejects(listSnapshots({ ...ofCluster(), password }), /password does not open/, 'a node cannot open it')
})
