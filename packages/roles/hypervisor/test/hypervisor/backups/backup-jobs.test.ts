/** The role `hypervisor` saves and restores volumes, machines and images, with real containers, btrfs and restic. */

import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  BACKUP_JOB,
  BACKUP_JOBS,
  type BackupJobFact,
  type BackupPart,
  backupJobFact,
  startedReplica,
  VOLUME_DRIVER,
  volumeDefinition
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { harness } from '@hivemind/role/harness'
import { findProgram } from '@hivemind/system'
import { restic } from '@hivemind/system/restic'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { Repository, restoreImage } from '../../../src/hypervisor/backups/repository.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { writeManifest } from '../../../src/hypervisor/images/formats/manifest.ts'
import { role } from '../../../src/hypervisor/index.ts'
import { shutDownGuests } from '../../../src/hypervisor/power/shut-down.ts'
import { protectionProblem } from '../../../src/hypervisor/volumes/btrfs.ts'
import { volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { fileSystemProblem, sizeMiBOf } from '../../../src/hypervisor/volumes/file-system.ts'
import { sizeAfterOverflow } from '../../../src/hypervisor/volumes/growth.ts'
import { deviceOf } from '../../../src/hypervisor/volumes/mounts.ts'
import type { GuestFact } from '../../../src/shared/facts.ts'
import { replicaOf } from '../../placement/replica-order.ts'
import { inVolume } from '../../support/moving-node.ts'
import { addAttributes, describeFiles, FILES, shell } from '../../support/odd-files.ts'
import { tarArchive } from '../../support/tar-archive.ts'
import { StoreNode } from '../images/image-node.ts'

const BUSYBOX = '/bin/busybox'
const skip =
  (await container.problem()) ??
  fileSystemProblem() ??
  (await protectionProblem()) ??
  (existsSync(BUSYBOX) ? false : 'busybox is missing')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const home = mkdtempSync(join(tmpdir(), 'hm-backup-jobs-'))
process.chdir(home) // As the agent starts a role.

function store(directory: string, content: Buffer | string): { readonly sha256: string; readonly bytes: number } {
  const sha256 = createHash('sha256').update(content).digest('hex')
  mkdirSync(directory, { recursive: true })
  writeFileSync(join(directory, sha256), content)
  return { sha256, bytes: content.length }
}

const layer = store(
  'images/layers',
  tarArchive([
    { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
    { type: 'link', name: 'bin/sh', text: 'busybox' },
    { type: 'file', name: 'two/seeded', text: 'from the image' }
  ])
)
const image = store('images', writeManifest({ config: {}, layers: [layer] }))

const silent = createServer(socket => socket.resume().on('error', () => {})).listen(0, '127.0.0.1')
await once(silent, 'listening')
const access = { repository: join(home, 'repository'), password: 'right', keys: {} }
const SECRET = 'hivemind-backup.shop'
const WRONG = 'hivemind-backup.wrong'
const SILENT = 'hivemind-backup.silent'
const secrets = {
  [SECRET]: JSON.stringify(access),
  [WRONG]: JSON.stringify({ ...access, password: 'wrong' }),
  [SILENT]: JSON.stringify({
    ...access,
    repository: `s3:http://127.0.0.1:${(silent.address() as AddressInfo).port}/bucket`,
    keys: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' }
  })
}
await restic(access, ['init'])
const node = harness(role, { config: { port: 0 }, self: { id: 'A', name: 'a' }, secrets })
node.grant()
t.teardown(async () => {
  await node.revoke('stopping')
  await shutDownGuests()
  silent.close()
  process.chdir('/')
  rmSync(home, { recursive: true })
})

const rows = new Map<string, ResourceRow>()
const INSTALLED = { installed: true, install: 1 }
const VOLUME = { ...volumeDefinition(16), ...INSTALLED }

/** Adds the fields to those that it has. */
function put(id: string, fields: object, kind = 'vm'): void {
  const definition = { ...rows.get(id)?.definition, ...fields }
  const name = definition['driver'] === VOLUME_DRIVER ? `volume.${id}` : id
  rows.set(id, {
    id,
    kind,
    name,
    parent: 'A',
    tags: {},
    keys: [],
    version: (rows.get(id)?.version ?? 0) + 1,
    definition
  })
  node.apply({ resources: [...rows.values()] })
}

function drop(id: string): void {
  rows.delete(id)
  node.apply({ resources: [...rows.values()] })
}

const factOf = (id: string): Partial<GuestFact> => node.published.get('guests')?.[id] ?? {}
const jobOf = (id: string): BackupJobFact | undefined =>
  backupJobFact.optional().parse(node.published.get(BACKUP_JOBS)?.[id])
const placeOf = (id: string) => ({ disks: join(home, 'disks', id), directory: join(home, 'guests', id) })
const inFiles = async <Result>(id: string, work: (files: string) => Result): Promise<Result> =>
  await inVolume(placeOf(id), root => work(join(root, 'data')))
const snapshotsOf = (id: string): readonly string[] =>
  readdirSync(placeOf(id).directory).filter(name => name.startsWith('snapshot-'))
const order = (id: string, fields: object): void =>
  put(id, { subject: 'app/shop', secret: SECRET, ...fields }, BACKUP_JOB.name)

/** @throws the problem that the node reports */
async function install(id: string, fields: object): Promise<void> {
  put(id, fields)
  const hasFailed = (): boolean => !/^$|^restoring/.test(factOf(id).problem ?? '')
  await until(() => factOf(id).install === 1 || hasFailed())
  if (factOf(id).install === 1) return
  const { problem } = factOf(id)
  drop(id)
  throw new Error(problem)
}

/** @throws the problem that the node reports */
async function backUp(fields: object): Promise<readonly BackupPart[]> {
  order('job', fields)
  await until(() => (jobOf('job')?.state ?? 'running') !== 'running')
  const fact = jobOf('job')
  drop('job')
  await until(() => jobOf('job') === undefined)
  if (fact?.state === 'done') return fact.parts
  throw new Error(JSON.stringify(fact))
}

const from = (part?: Pick<BackupPart, 'snapshot'>): object => ({
  secret: SECRET,
  restored: { subject: 'app/shop', snapshot: part?.snapshot, at: 1 }
})

function start(id: string, script: string, volumes: readonly string[], job = false): void {
  const spec = {
    container: { command: ['/bin/sh', '-c', `trap exit TERM; ${script}`], memoryMiB: 64, diskMiB: 16 },
    job
  }
  put(
    id,
    startedReplica(
      replicaOf({ ...spec, volumes: volumes.map(name => ({ name, path: `/${name}` })) }, { images: { image } })
    )
  )
}

const { signal } = new AbortController()
const repository = new Repository(secrets[SECRET] ?? '', { signal, cacheDir: join(home, 'cache'), advance: () => {} })

t.test('odd files come back alike from a converted volume, and a second backup sends what has changed', async t => {
  await install('odd', VOLUME)
  await inFiles('odd', files => shell(`${FILES}; head -c 3000000 /dev/urandom > random`, files))
  await until(() => deviceOf(volumeFile(placeOf('odd'))) === null)
  addAttributes(placeOf('odd'))
  const before = await inFiles('odd', describeFiles)
  put('odd', { backup: 'hourly' })
  const [first] = await backUp({ guests: ['odd'] })
  t.has(first, { type: 'volume', name: 'odd', files: 15, sizeMiB: 16 })
  t.equal(await inFiles('odd', describeFiles), before, 'the volume is unchanged')
  await inFiles('odd', files => shell('head -c 500000 /dev/urandom > more', files))
  const [second] = await backUp({ guests: ['odd'] })
  t.ok(Number(first?.addedBytes) > 3e6 && Number(second?.addedBytes) < 6e5, `${second?.addedBytes} bytes`)
  t.has(JSON.parse(await restic(access, ['cat', 'snapshot', second?.snapshot ?? ''])), { parent: first?.snapshot })
  await install('odd-again', { ...VOLUME, ...from(first) })
  t.equal(await inFiles('odd-again', describeFiles), before)
  t.same([snapshotsOf('odd'), readdirSync('backups')], [[], []])
})

t.test(
  'a replica restarts for a conversion, after which backups and copies of its volumes show one moment',
  async t => {
    for (const name of ['one', 'plain']) await install(name, VOLUME)
    await install('two', { ...VOLUME, backup: 'hourly' })
    start(
      'db',
      `echo | tee /one/log /two/log > /plain/log; echo >> /one/starts
    while :; do echo >> /one/log; echo >> /two/log; echo >> /plain/log; usleep 2000; done`,
      ['one', 'two', 'plain']
    )
    await until(() => existsSync('guests/db/container/mounts/volume-one/data/starts'))
    put('one', { backup: 'hourly' })
    await until(() => factOf('one').isProtected === true && factOf('db').state === 'running')
    const lines = async (id: string, name = 'log'): Promise<number> =>
      await inFiles(id, files => readFileSync(join(files, name)).length)
    const expectOneMoment = async (ids: readonly string[]): Promise<void> => {
      const counts = await Promise.all(ids.map(async id => await lines(id)))
      t.ok(Math.min(...counts) > 0 && Math.max(...counts) - Math.min(...counts) <= 1, counts.join(' '))
    }
    await until(async () => (await lines('one', 'starts')) >= 2)
    const parts = await backUp({ guests: ['one', 'two'] })
    await Promise.all(
      ['one', 'two', 'plain'].map(
        async of =>
          await install(`${of}-copy`, { ...VOLUME, copy: { set: 'shadow', count: 3, of, freezeSeconds: 600 } })
      )
    )
    drop('db')
    await until(() => !existsSync('guests/db'))
    for (const part of parts) await install(`${part.name}-again`, { ...VOLUME, ...from(part) })
    await expectOneMoment(['one-again', 'two-again'])
    await expectOneMoment(['one-copy', 'two-copy', 'plain-copy'])
    t.equal(await lines('one', 'starts'), 2)
    t.equal(await lines('two-again', 'seeded'), 'from the image'.length)
    t.same(['one', 'two'].flatMap(snapshotsOf), [])
  }
)

t.test('a conversion waits for a job, and says so', async t => {
  await install('busy', VOLUME)
  start('dump', 'until [ -e /busy/end ]; do sleep 0.1; done', ['busy'], true)
  await until(() => factOf('dump').state === 'running')
  put('busy', { backup: 'daily' })
  await t.rejects(backUp({ guests: ['busy'] }), /not converted for backups: dump still uses it/)
  t.match(
    (await node.problems()).find(({ type }) => type === 'conversion-fails'),
    { cause: /dump still uses it/ }
  )
  writeFileSync('guests/dump/container/mounts/volume-busy/data/end', '')
  await until(() => factOf('busy').isProtected === true)
  t.has(factOf('dump').exit, { code: 0 })
  drop('dump')
})

t.test('a job fails for a wrong password, a volume without a schedule, and one that is not here', async t => {
  await t.rejects(backUp({ guests: ['one'], secret: WRONG }), /password does not open/)
  await t.rejects(backUp({ guests: ['plain'] }), /no backup schedule/)
  await t.rejects(backUp({ guests: ['elsewhere'] }), /not on this node/)
  t.same(snapshotsOf('one'), [])
})

t.test('a backup and a restore that wait for a silent server leave nothing when they are called off', async t => {
  order('hangs', { guests: ['one'], secret: SILENT })
  await once(silent, 'connection')
  t.equal(snapshotsOf('one').length, 1)
  put('never', { ...VOLUME, ...from({ snapshot: 'a'.repeat(64) }), secret: SILENT })
  await once(silent, 'connection')
  for (const id of ['hangs', 'never']) drop(id)
  await until(() => snapshotsOf('one').length === 0 && !existsSync('disks/never'))
})

t.test('a backup whose links or lists lead out of the volume is refused', async t => {
  shell(
    `mkdir -p outside forged/volume/data/sub links/data; echo new > forged/volume/data/sub/file
    ln -s "$PWD/outside" links/data/sub; printf 'data/../../../x\\0' > forged/holes`,
    home
  )
  const paths = ['volume', 'rest.tar', 'holes']
  const cases = [
    ['-C links data', /too many levels of symbolic links|file exists/],
    ['-T /dev/null', /outside of/]
  ] as const
  for (const [at, [rest, refusal]] of cases.entries()) {
    shell(`tar -cf forged/rest.tar ${rest}`, home)
    const saved = await repository.save({ type: 'volume', name: 'forged', directory: join(home, 'forged'), paths })
    const snapshot = readdirSync('repository/snapshots').find(id => id.startsWith(saved.snapshot)) ?? ''
    await t.rejects(install(`forged-${at}`, { ...VOLUME, ...from({ snapshot }) }), refusal)
  }
  t.same(readdirSync('outside'), [])
})

t.test('a restore that fills its volume begins again with a larger one, but only if the volume may grow', async t => {
  await install('large', { ...VOLUME, ...volumeDefinition(512), backup: 'daily' })
  await inFiles('large', files => shell('yes | head -c 400M > rows', files))
  const [part] = await backUp({ guests: ['large'] })
  await t.rejects(install('fixed', { ...VOLUME, ...from(part) }), /no space left on device/i)
  await install('growing', { ...VOLUME, grows: true, ...from(part) })
  await inFiles('growing', files => shell('yes | head -c 400M | cmp - rows', files))
  const file = volumeFile(placeOf('growing'))
  t.ok(sizeMiBOf(file) <= 1_024)
  t.throws(() => sizeAfterOverflow(file, 2 ** 40), /because its node keeps .* free; free or add \d+ GiB on the node/)
})

t.test('an image comes back with its layers on a node that has no peers', async t => {
  const [{ snapshot = '', name = '' } = {}] = await backUp({ images: [image.sha256] })
  const other = new StoreNode('b', home, []).store
  await restoreImage(repository, { sha256: name, snapshot }, other)
  t.same(other.hashes, [image.sha256])
  t.ok(readFileSync(other.fileOf(layer.sha256) ?? '').equals(readFileSync(join('images/layers', layer.sha256))))
})

const lacksQemu = findProgram('qemu-io') === undefined && 'qemu-utils is missing'
t.test('the disk of a machine comes back', { skip: lacksQemu }, async t => {
  const machine = { ...INSTALLED, disks: [{ name: 'root', sizeMiB: 8 }] }
  await install('machine', machine)
  shell('qemu-io -c "write -P 7 1M 64k" disks/machine/root.qcow2', home)
  const [part] = await backUp({ guests: ['machine'] })
  t.has(part, { type: 'machine', name: 'machine', files: 1, sizeMiB: 8 })
  await install('machine-again', { ...machine, ...from(part) })
  t.match(shell('qemu-img compare disks/machine/root.qcow2 disks/machine-again/root.qcow2', home), /identical/)
  t.same(readdirSync('disks/machine-again'), ['root.qcow2'])
})
