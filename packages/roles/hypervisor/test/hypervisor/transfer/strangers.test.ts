/**
 * Layers, archives, volumes and disks that a stranger has made, with links, devices and backing files at the paths that
 * a hypervisor touches. Each is refused or used, and nothing outside its guest is read or changed. `SEED` picks others.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { findProgram } from '@hivemind/system'
import t, { type Test } from 'tap'
import { unpackArchive } from '../../../src/hypervisor/archives/archive-file.ts'
import { copyContainer } from '../../../src/hypervisor/archives/containers.ts'
import { checkDisks, copyMachine } from '../../../src/hypervisor/archives/machines.ts'
import { MoveRefusedError } from '../../../src/hypervisor/driver.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { stackLayers } from '../../../src/hypervisor/drivers/container/images/stack.ts'
import { UnpackedImages } from '../../../src/hypervisor/drivers/container/images/unpack.ts'
import { outputOf } from '../../../src/hypervisor/drivers/container/runtime.ts'
import { updateDisks } from '../../../src/hypervisor/drivers/qemu/disks.ts'
import { driver as qemu } from '../../../src/hypervisor/drivers/qemu/driver.ts'
import { snapshots } from '../../../src/hypervisor/drivers/qemu/snapshots.ts'
import { unpackExactly, unpackTree } from '../../../src/hypervisor/os/tar.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { volume, volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { description, entriesOf } from '../../../src/shared/archive.ts'
import { volumeDefinition } from '../../../src/shared/volume.ts'
import { begin, ended } from '../../support/container-node.ts'
import { inVolume, MovingNode } from '../../support/moving-node.ts'
import { dockerArchive, imageFile, type TarEntry, tarArchive } from '../../support/tar-archive.ts'
import { DISK_TRAPS, SECRET, TRAPS, Traps } from '../../support/traps.ts'

const BUSYBOX = '/bin/busybox'
const skip =
  (await container.problem()) ??
  (await volume.problem()) ??
  (existsSync(BUSYBOX) && findProgram('qemu-img') !== undefined ? null : 'it needs busybox-static and qemu-utils')
if (skip !== null) {
  t.pass('', { skip })
  process.exit()
}

const traps = new Traps(Number(process.env['SEED'] ?? 1))
const node = new MovingNode(traps.root)
const untouched = traps.state
const { signal } = new AbortController()
t.teardown(() => {
  node.transfer.close()
  traps.remove()
})

const fresh = (): string => mkdtempSync(join(traps.root, 'work-'))
const works = async (work: Promise<unknown>): Promise<boolean> =>
  await work.then(
    () => true,
    () => false
  )
const expectUntouched = (t: Test, what: string): boolean => t.equal(traps.state, untouched, what)
const SHELL: TarEntry = { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) }

t.test('no order of entries leads tar out of a layer, a tree or a volume', async t => {
  const names = ['.', 'a', 'b', 'a/marker', 'a/b', 'a/b/marker', 'b/one/new', 'a/.wh.marker', 'a/.wh..wh..opq']
  const entry = (): TarEntry => {
    const name = traps.pick([...names, traps.pick([traps.file, `../../..${traps.file}`, '../outside/marker'])])
    return traps.pick<TarEntry>([
      traps.entry(name, traps.pick(TRAPS)),
      traps.entry(traps.pick(['a', 'b']), traps.pick(TRAPS)),
      { type: 'link', name, text: traps.pick(names) },
      { type: 'hardLink', name, text: traps.pick([...names, traps.file]) },
      { type: 'file', name, text: 'changed' },
      { type: 'directory', name, mode: 0o777, uid: 7 }
    ])
  }
  let unpacked = 0
  for (let round = 0; round < 40; round++) {
    const layers = [2, 2 + (round % 4)].map(length => Array.from({ length }, entry))
    const place = fresh()
    const stack = layers.map((entries, at) => ({
      ...imageFile(join(place, `${at}.tar`), tarArchive(entries)),
      unpacked: join(place, `${at}`)
    }))
    const unpack = round % 2 === 0 ? unpackTree : unpackExactly
    if (await works(unpack(Readable.from([tarArchive(layers.flat())]), fresh(), signal))) unpacked++
    await works(
      round % 4 < 2
        ? stackLayers(stack, signal)
        : new UnpackedImages(fresh()).get(imageFile(join(place, 'image.tar'), dockerArchive({}, layers)), signal)
    )
    if (traps.state !== untouched) return void expectUntouched(t, JSON.stringify(layers))
  }
  t.ok(unpacked > 0, `${unpacked} were unpacked`)
})

t.test('an archive has no trap in place of a file, and no disk that names another file', async t => {
  const about = description.parse({
    format: 1,
    createdAt: '',
    name: 'v',
    tags: {},
    definition: {},
    volumes: [{ name: 'data', sizeMiB: 16 }],
    disks: ['root'],
    parameters: '',
    config: {}
  })
  const files = ['guest.json', ...entriesOf(about)].map(
    (name): TarEntry => ({ type: 'file', name, text: JSON.stringify(about) })
  )
  for (const [at, { name }] of files.entries()) {
    const archive = gzipSync(tarArchive(files.with(at, traps.entry(name, traps.pick(TRAPS)))))
    await t.rejects(
      unpackArchive(Readable.from([archive]), fresh(), () => {}),
      /not an intact archive/,
      name
    )
  }
  for (const trap of DISK_TRAPS) {
    const directory = fresh()
    traps.plant(join(directory, 'disk-root.qcow2'), trap)
    await t.rejects(checkDisks(node.guest({}).vm, about, directory, signal), /another file/, trap)
  }
  expectUntouched(t, 'archives')
})

const newVolume = async (): Promise<Guest> => {
  const made = node.guest(volumeDefinition(16, 'local'))
  await volume.provision(made)
  return made
}

t.test('a volume or a container with a trap among the paths of its node does not arrive', async t => {
  for (const name of ['data', 'seed', 'seed.new']) {
    const from = await newVolume()
    await inVolume(from, root => traps.plant(join(root, name), traps.pick(TRAPS)))
    const to = node.next(from)
    t.type(await node.move(from, to, volume).catch(error => error), MoveRefusedError, name)
    t.same(readdirSync(to.disks), [])
  }
  for (const name of ['image.json', 'upper', 'work', 'files', 'project', 'project.new', 'host-path-0']) {
    const from = node.guest({ driver: 'container' })
    traps.plant(join(from.disks, 'root', name), traps.pick(TRAPS))
    const to = node.next(from)
    t.type(await node.move(from, to, container).catch(error => error), MoveRefusedError, name)
    await container.deprovision(to)
  }
  expectUntouched(t, 'refused disks')
})

/** What a hypervisor or runc reads, makes or mounts on in the files of a container. */
const INSIDE = [
  ['etc', 'dev', 'proc', 'sys', 'in', 'sbin', 'srv'],
  ['etc/passwd', 'etc/group', 'etc/hosts', 'etc/hostname', 'etc/resolv.conf', 'dev/ptmx', 'in/marker', 'sbin/init']
] as const

t.test('a container with traps in its image, its changes and its volume stays inside', async t => {
  const paths = [...INSIDE.flat(), 'in/planted'].filter(path => !/^(dev|proc|sys)/.test(path)).join(' ')
  const script = `cd /; for path in ${paths}; do head -c 99 $path $path/marker; echo > $path/marker; echo > $path; done`
  let runs = 0
  for (let round = 0; round < 6; round++) {
    // Each path has a trap in one of the first four rounds.
    const all = INSIDE[round % 2] ?? []
    const chosen = round < 4 ? all.filter((_, at) => at % 2 === round >> 1) : traps.some(all)
    const inImage = chosen.filter(() => traps.pick([true, false]))
    const layer = [SHELL, ...inImage.map(name => traps.entry(name, traps.pick(TRAPS)))]
    const oldVolume = await newVolume()
    const image = imageFile(join(fresh(), 'image.tar'), tarArchive(layer))
    await inVolume(oldVolume, root => {
      if (round % 2 === 0) traps.plant(join(root, 'data/planted'), traps.pick(TRAPS)) // Or it is filled from the image.
    })
    const moved = node.next(oldVolume)
    const from = node.guest(
      {
        driver: 'container',
        run: 1,
        command: [BUSYBOX, 'sh', '-c', `${script}; echo has-run`],
        workdir: '/srv',
        volumes: [{ name: 'data', path: '/in' }]
      },
      { image, volume: () => ({ file: volumeFile(moved), directory: moved.directory, sizeMiB: 16 }) }
    )
    await container.provision(from)
    for (const name of chosen.filter(name => !inImage.includes(name)))
      traps.plant(join(from.disks, 'root/upper', name), traps.pick(TRAPS))
    traps.plant(join(from.disks, 'root/work/work'), traps.pick(TRAPS))
    const to = node.next(from)
    await node.move(oldVolume, moved, volume)
    await node.move(from, to, container)
    if (await works(begin(to))) await ended(to)
    const printed = existsSync(outputOf(to)) ? readFileSync(outputOf(to), 'latin1') : ''
    if (printed.includes('has-run')) runs++
    await container.stop(to)
    const archive = fresh()
    await works(copyContainer(to, ['data'], [], archive))
    const seen = [printed, ...readdirSync(archive).map(name => readFileSync(join(archive, name), 'latin1'))]
    t.notOk(
      seen.some(one => one.includes(SECRET)),
      'neither its output nor its export has a file of the node'
    )
    await container.undefine(to)
    await container.deprovision(to)
    expectUntouched(t, chosen.join(' '))
  }
  t.ok(runs > 0, `${runs} have run`)
})

const DISKS = [
  'root.qcow2',
  'data.qcow2',
  'uefi_variables.qcow2',
  'snapshots/one/root.qcow2',
  'snapshots/one/data.qcow2',
  'restore/root.qcow2',
  'restore/data.qcow2'
]
const BESIDE = ['image.json', 'snapshots', 'snapshots/one', 'snapshots/one/snapshot.json', 'restore', 'restore.new']

/** All that opens the disks of a stopped machine. @returns whether it was exported */
async function useMachine(guest: Guest): Promise<boolean> {
  const larger = { ...guest.vm, disks: guest.vm.disks.map(({ name }) => ({ name, sizeMiB: 2 })) }
  const snapshotted = { place: guest, snapshots, startedWith: {}, snapshotting: new Set<string>(), wake: () => {} }
  const isExported = await works(copyMachine(snapshotted, guest.image, fresh(), signal))
  if (await works(snapshots.restore(guest, 'one'))) await works(updateDisks({ ...guest, vm: larger }))
  await works(snapshots.remove(guest, 'one'))
  await qemu.deprovision(guest)
  return isExported
}

t.test('the disks of a machine lead to no file of the node, after a move and on a shared storage', async t => {
  const path = join(fresh(), 'image')
  writeFileSync(path, Buffer.alloc(4_096))
  const image = { sha256: 'a'.repeat(64), format: 'raw', path, parameters: '' } as const
  const cases = [
    ...DISKS.flatMap(name => [...DISK_TRAPS, traps.pick(TRAPS)].map(trap => ({ name, trap }))),
    ...BESIDE.flatMap(name => ['link to a directory' as const, traps.pick(TRAPS)].map(trap => ({ name, trap })))
  ]
  for (const { name, trap } of cases) {
    const from = node.guest({ disks: [{ name: 'root' }, { name: 'data', sizeMiB: 1 }] }, { image })
    await qemu.provision(from)
    await snapshots.create(from, 'one')
    traps.plant(join(from.disks, name), trap)
    const to = node.next(from)
    const hasArrived = await works(node.move(from, to, qemu))
    // The name of the image differs between nodes, so that of the first disk is replaced. A link is not even sent.
    const isReplaced = trap === 'backing file' && name.endsWith('root.qcow2')
    const isSent = name.includes('/') || DISK_TRAPS.some(one => one === trap)
    t.equal(hasArrived, isReplaced || (!isSent && name !== 'image.json'), name)
    if (hasArrived) await useMachine(to)
    else await qemu.deprovision(to)
    t.equal(await useMachine(from), isReplaced, `${trap} at ${name}`)
    expectUntouched(t, `${trap} at ${name}`)
  }
})

t.test('a disk keeps no backing file when its note names an image that is no disk', async t => {
  for (const image of [null, { sha256: '', format: 'kernel', path: fresh(), parameters: '' } as const]) {
    const guest = node.guest({}, { image })
    mkdirSync(join(guest.disks, 'snapshots/one'), { recursive: true })
    writeFileSync(join(guest.disks, 'snapshots/one/snapshot.json'), JSON.stringify({ createdAt: new Date() }))
    writeFileSync(join(guest.disks, 'image.json'), JSON.stringify({ disk: 'root', sha256: '' }))
    traps.plant(join(guest.disks, 'root.qcow2'), 'backing file')
    t.notOk(await useMachine(guest))
  }
  expectUntouched(t, 'notes')
})
