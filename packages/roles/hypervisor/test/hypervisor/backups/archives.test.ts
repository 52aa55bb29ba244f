/** Archives of guests: what is read from them, what is refused, and which ones a cron job keeps. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { findProgram } from '@hivemind/system'
import t from 'tap'
import { packArchive, unpackArchive } from '../../../src/hypervisor/archives/archive-file.ts'
import { checkDisks, copyMachine, restoreMachine } from '../../../src/hypervisor/archives/machines.ts'
import { save } from '../../../src/hypervisor/commands/archives.ts'
import { createDisks } from '../../../src/hypervisor/drivers/qemu/disks.ts'
import { snapshots } from '../../../src/hypervisor/drivers/qemu/snapshots.ts'
import { description } from '../../../src/shared/archive.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { randomFrom } from '../../model/random.ts'
import { type TarEntry, tarArchive } from '../../support/tar-archive.ts'

const root = t.testdir()
const signal = new AbortController().signal
const fresh = (): string => mkdtempSync(join(root, 'work-'))

const ABOUT = description.parse({
  format: 1,
  createdAt: '',
  name: 'db',
  tags: {},
  definition: {},
  volumes: [],
  disks: ['root']
})
const first: TarEntry = { type: 'file', name: 'guest.json', text: JSON.stringify(ABOUT) }
const disk: TarEntry = { type: 'file', name: 'disk-root.qcow2', text: randomBytes(300_000) }

async function unpack(archive: Buffer): Promise<Buffer> {
  const directory = fresh()
  const chunks = Array.from({ length: Math.ceil(archive.length / 50_000) }, (_, at) =>
    archive.subarray(at * 50_000, (at + 1) * 50_000)
  )
  await unpackArchive(Readable.from(chunks), directory, () => {})
  return readFileSync(join(directory, disk.name))
}

t.test('an archive gives back what was packed, and never something else when it is damaged', async t => {
  const directory = fresh()
  writeFileSync(join(directory, disk.name), disk.text ?? '')
  const archive = await buffer(packArchive(ABOUT, directory, signal))
  t.ok((await unpack(archive)).equals(Buffer.from(disk.text ?? '')))
  const random = randomFrom(1)
  for (let round = 0; round < 30; round++) {
    // The first bytes have a time, and the last ones the checksum.
    const at = round < 8 ? archive.length - 1 - round : 10 + Math.floor(random() * (archive.length - 10))
    const damaged = round % 2 === 0 ? archive.subarray(0, at) : Buffer.from(archive.with(at, (archive[at] ?? 0) ^ 1))
    await t.rejects(unpack(damaged), /not an intact archive/)
  }
})

t.test('only plain files with known names are taken', async t => {
  const described = (change: object): TarEntry => ({ ...first, text: JSON.stringify({ ...ABOUT, ...change }) })
  const cases: Record<string, readonly TarEntry[]> = {
    'a path outside': [first, { ...disk, name: '../outside' }],
    'a described path outside': [described({ disks: ['/../../x'] }), { ...disk, name: 'disk-/../../x.qcow2' }],
    'a volume outside': [described({ volumes: [{ name: '../x', sizeMiB: 16 }] })],
    'a link': [first, { type: 'link', name: disk.name, text: join(root, 'other') }],
    'a hard link': [first, { type: 'hardLink', name: disk.name, text: 'guest.json' }],
    'a file twice': [first, disk, disk],
    'a missing disk': [first],
    'no description': [disk],
    'a huge description': [described({ more: 'x'.repeat(300_000) }), disk],
    'a later format': [described({ format: 2 }), disk],
    nothing: []
  }
  for (const [name, entries] of Object.entries(cases))
    await t.rejects(unpack(gzipSync(tarArchive(entries))), /not an intact archive/, name)
  await t.rejects(
    unpack(gzipSync(tarArchive([first, disk]).subarray(0, 100_000))),
    /not an intact archive/,
    'half a file'
  )
  t.same(
    readdirSync(root).filter(name => !name.startsWith('work-')),
    []
  )
})

t.test('an archive that is compressed twice is refused', async t => {
  await t.rejects(unpack(gzipSync(gzipSync(tarArchive([first, disk])))), /not an intact archive.*compressed/)
})

const skip = findProgram('qemu-img') === undefined && 'qemu-utils is not installed'

t.test(
  'the disks of a machine need no image afterwards, and one that needs another file is refused',
  { skip },
  async t => {
    const directory = fresh()
    const archive = fresh()
    const path = join(directory, 'image')
    writeFileSync(path, randomBytes(2 * 1_048_576))
    const image = { sha256: 'a'.repeat(64), format: 'raw', path, parameters: '' } as const
    const vm = restoreVm('db', 'db', {})
    const guest = { vm, disks: fresh(), directory, image, links: [], signal, log: () => {} }
    await createDisks(guest)
    const own = join(guest.disks, 'root.qcow2')
    execFileSync('qemu-io', ['-c', 'write -P 7 4096 4096', own])
    const snapshotted = { place: guest, snapshots, startedWith: {}, snapshotting: new Set<string>(), wake: () => {} }
    t.same(await copyMachine(snapshotted, image, archive, signal), { disks: ['root'] })
    t.same(await snapshots.list(guest), [])
    t.same(await checkDisks(vm, ABOUT, archive, signal), [{ name: 'root', sizeMiB: 2 }])
    const clone = { ...guest, disks: fresh(), image: null }
    await restoreMachine(clone, archive)
    execFileSync('qemu-img', ['compare', own, join(clone.disks, 'root.qcow2')])
    writeFileSync(join(archive, disk.name), readFileSync(own))
    await t.rejects(checkDisks(vm, ABOUT, archive, signal), /not an intact archive.*disk root: .*(other|another) file/)
  }
)

t.test('a cron job keeps the last archives of each guest, and deletes none when it fails', async t => {
  const exports = { directory: join(root, 'work-exports'), keep: 2 }
  const at = async (name: string, day: number, archive: AsyncIterable<Buffer> = Readable.from([Buffer.from('x')])) =>
    await save(archive, name, exports, new Date(Date.UTC(2030, 0, day)))
  await t.rejects(at('db', 1), /there is no directory/)
  mkdirSync(exports.directory)
  writeFileSync(join(exports.directory, 'db@notes'), '')
  await at('db-2', 1)
  for (const day of [1, 2, 3]) await at('db', day)
  await t.rejects(
    at(
      'db',
      4,
      new Readable({
        read() {
          this.destroy(new Error('it moves'))
        }
      })
    ),
    /it moves/
  )
  t.same(readdirSync(exports.directory).sort(), [
    'db-2@20300101T000000Z.tar.gz',
    'db@20300102T000000Z.tar.gz',
    'db@20300103T000000Z.tar.gz',
    'db@notes'
  ])
})
