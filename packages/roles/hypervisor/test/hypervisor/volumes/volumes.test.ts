/** Volumes and limited disks, with real containers and file systems. */

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import t from 'tap'
import { until } from '../../../../../../test/rig/until.ts'
import { copyContainer } from '../../../src/hypervisor/archives/containers.ts'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { whilePaused } from '../../../src/hypervisor/drivers/container/pause.ts'
import { findContainer } from '../../../src/hypervisor/drivers/container/runtime.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { protectionProblem } from '../../../src/hypervisor/volumes/btrfs.ts'
import { volume, volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { mountAt } from '../../../src/hypervisor/volumes/file-system.ts'
import { canGrowMounted } from '../../../src/hypervisor/volumes/formats/ext4.ts'
import { deviceOf, unmountAt } from '../../../src/hypervisor/volumes/mounts.ts'
import { type PublishedVm, restoreVm } from '../../../src/shared/vm.ts'
import { parseMount, sizeOf, volumeDefinition } from '../../../src/shared/volume.ts'
import { shell } from '../../support/odd-files.ts'
import { storedVm } from '../../support/records.ts'
import { imageFile, tarArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const skip =
  (await container.problem()) ??
  (await volume.problem()) ??
  (existsSync(BUSYBOX) ? false : 'busybox-static is not installed')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}

const MIB = 1_048_576
const directory = mkdtempSync(join(tmpdir(), 'hm-volumes-'))
const containers: Guest[] = []
const volumes = new Map<string, Guest>()
t.teardown(async () => {
  for (const guest of containers) await container.undefine(guest)
  rmSync(directory, { recursive: true })
})

const image = imageFile(
  join(directory, 'system.tar'),
  tarArchive([
    { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
    { type: 'directory', name: 'var/db', uid: 70, mode: 0o700 },
    { type: 'file', name: 'var/db/first', uid: 71 },
    { type: 'link', name: 'db', text: '/var/db' },
    { type: 'link', name: 'node', text: directory }
  ])
)

function guestOf(id: string, definition: Record<string, unknown>): Guest {
  const guest: Guest = {
    vm: restoreVm(id, id, definition),
    image,
    links: [],
    log: () => {},
    signal: AbortSignal.timeout(120_000),
    disks: join(directory, 'disks', id),
    directory: join(directory, 'guests', id),
    volume(name) {
      const found = volumes.get(name)!
      return { file: volumeFile(found), directory: found.directory, sizeMiB: sizeOf(found.vm) }
    }
  }
  for (const path of [guest.disks, guest.directory]) mkdirSync(path, { recursive: true })
  return guest
}

const changed = (guest: Guest, change: Partial<PublishedVm>): Guest => ({ ...guest, vm: storedVm(guest.vm, change) })
const sized = (guest: Guest, sizeMiB: number): Guest => changed(guest, { disks: [{ name: 'root', sizeMiB }] })

async function makeVolume(name: string, fields: object = {}): Promise<Guest> {
  const made = guestOf(`volume.${name}`, { ...volumeDefinition(16, 'local'), ...fields })
  volumes.set(name, made)
  await volume.provision(made)
  return made
}

async function makeContainer(id: string, ...mounts: readonly string[]): Promise<Guest> {
  const guest = guestOf(id, { driver: 'container', memoryMiB: 64, volumes: mounts.map(parseMount) })
  containers.push(guest)
  await container.provision(guest)
  return guest
}

let runs = 0
async function begin(guest: Guest, script: string): Promise<void> {
  const started = changed(guest, { command: [BUSYBOX, 'sh', '-c', script], run: ++runs })
  await container.define(started)
  await container.start(started)
}

/** @returns what it has printed */
async function execute(guest: Guest, script: string): Promise<string> {
  await begin(guest, `echo BEGIN; ${script}; true`)
  await until(async () => (await container.status(guest)).process === 'none')
  return (await text(await container.console(guest))).split('BEGIN').at(-1)?.replaceAll('\r', '').trim() ?? ''
}

t.test('an empty volume gets the files and the owner of the image, and outlives its container', async t => {
  await makeVolume('db')
  const first = await makeContainer('first', 'db:/db')
  t.equal(
    await execute(first, 'ls -A /db/; stat -c %u:%a /var/db /db/first; rm /db/first; echo row > /db/table'),
    'first\n70:700\n71:755'
  )
  await container.deprovision(first)
  const second = await makeContainer('second', 'db:/var/db:ro')
  t.match(await execute(second, 'ls -A /db/; cat /db/table; touch /db/more'), /^table\nrow\n.*Read-only file system$/)
})

t.test('a link in the image brings no files of the node into a volume', async t => {
  await makeVolume('empty')
  t.equal(await execute(await makeContainer('linked', 'empty:/node'), 'ls -A /node/'), '')
})

/** A directory of the node with one file, which no container may read or change. */
function markedDirectory(file = 'marker'): { readonly path: string; readonly isUntouched: () => boolean } {
  const path = mkdtempSync(join(directory, 'node-'))
  writeFileSync(join(path, file), 'of the node')
  const holdsMarker = (): boolean =>
    existsSync(join(path, file)) && readFileSync(join(path, file), 'utf8') === 'of the node'
  return { path, isUntouched: () => readdirSync(path).join() === file && holdsMarker() }
}

function replaceByLink(path: string, target: string): void {
  rmSync(path, { recursive: true, force: true })
  symlinkSync(target, path)
}

for (const name of ['data', 'seed']) {
  t.test(`a volume with a link in place of ${name} is refused`, async t => {
    const forged = await makeVolume(`forged-${name}`)
    const marked = markedDirectory()
    const point = join(forged.directory, 'forger')
    await mountAt(volumeFile(forged), point)
    replaceByLink(join(point, name), marked.path)
    await unmountAt(point)
    const guest = await makeContainer(`with-forged-${name}`, `forged-${name}:/in`)
    await t.rejects(execute(guest, 'rm /in/marker'), /is a link.*somebody has changed this disk/)
    t.ok(marked.isUntouched())
  })
}

for (const name of ['upper', 'work', 'files']) {
  t.test(`a container's disk with a link in place of ${name} is refused`, async t => {
    const guest = await makeContainer(`forged-${name}`)
    const marked = markedDirectory()
    replaceByLink(join(guest.disks, 'root', name), marked.path)
    await t.rejects(execute(guest, 'rm /marker'), /is a link.*somebody has changed this disk/)
    t.ok(marked.isUntouched())
  })
}

for (const name of ['dev', 'proc', 'sys']) {
  t.test(`an image whose /${name} is a link to a directory of the node runs, and changes nothing there`, async t => {
    const marked = markedDirectory('ptmx')
    const linked = imageFile(
      join(directory, `${name}.tar`),
      tarArchive([
        { type: 'file', name: 'bin/busybox', text: readFileSync(BUSYBOX) },
        { type: 'link', name, text: marked.path }
      ])
    )
    const guest = { ...guestOf(`linked-${name}`, { driver: 'container', memoryMiB: 64 }), image: linked }
    containers.push(guest)
    await container.provision(guest)
    const printed = await execute(guest, `stat -c %F /${name}`).catch(String)
    t.ok(marked.isUntouched())
    t.equal(printed, 'directory')
  })
}

t.test('two containers share a volume, which does not move while one of them runs', async t => {
  const shared = await makeVolume('shared')
  const waiter = await makeContainer('waiter', 'shared:/in')
  const writer = await makeContainer('writer', 'shared:/out')
  await begin(waiter, 'until test -e /in/done; do sleep 0.02; done')
  const moving = changed(shared, { moveTo: 'b', move: 1 })
  await execute(writer, 'true')
  t.match(await volume.status(moving), { process: 'sending' })
  await t.rejects(volume.stop(shared), /a container still uses it/)
  await t.rejects(volume.deprovision(shared), /a container still uses it/)
  await execute(writer, 'touch /out/done')
  await until(async () => (await container.status(waiter)).process === 'none')
  await until(() => deviceOf(volumeFile(shared)) === null)
  t.match(await volume.status(moving), { process: 'none' })
})

t.test('a stopped container is exported with its changes and volumes, and keeps nothing mounted', async t => {
  const saved = await makeVolume('saved')
  const guest = await makeContainer('stopped', 'saved:/data')
  await execute(guest, 'echo own-$((6 * 7)) > /note; echo row-$((6 * 7)) > /data/table')
  const target = mkdtempSync(join(directory, 'archive-'))
  await copyContainer(guest, ['saved'], [], target)
  t.ok(readFileSync(join(target, 'root.tar')).includes('own-42'))
  t.ok(readFileSync(join(target, 'volume-saved.tar')).includes('row-42'))
  await until(() => deviceOf(volumeFile(saved)) === null)
})

const lacksBtrfs = (await protectionProblem()) ?? false
t.test(
  'a running container is exported with its image, changes and volumes of one moment',
  { skip: lacksBtrfs },
  async t => {
    await makeVolume('plain')
    await makeVolume('protected', { backup: 'daily' })
    const guest = await makeContainer('running', 'plain:/plain', 'protected:/protected')
    await begin(
      guest,
      `rm -r /db /var/db; mkdir /var/db; touch /var/db/second
    while :; do echo >> /log; echo >> /plain/log; echo >> /protected/log; usleep 2000; done`
    )
    await until(() => existsSync(join(guest.directory, 'container/mounts/volume-protected/data/log')))
    const target = mkdtempSync(join(directory, 'archive-'))
    await copyContainer(guest, ['plain', 'protected'], [], target)
    t.match(await findContainer(guest), { status: 'running' })
    await container.stop(guest)
    t.equal(
      shell('tar -tf root.tar | grep -E "db|busybox" | sort', target),
      './bin/busybox\n./var/db/\n./var/db/second\n'
    )
    const counts = ['root', 'volume-plain', 'volume-protected'].map(
      name => shell(`tar -xOf ${name}.tar ./log`, target).length
    )
    t.ok(Math.max(...counts) - Math.min(...counts) <= 1, counts.join(' '))
  }
)

t.test('a pause ends after its time, whatever this process does', async t => {
  const guest = await makeContainer('limited-pause')
  await begin(guest, 'sleep 600')
  const work = async (): Promise<void> => {
    await until(async () => (await findContainer(guest))?.status !== 'paused')
  }
  await t.rejects(whilePaused([guest], work, 0.05), /resumed while its files were being copied/)
})

t.test('a container runs on when runc gives up on its pause, and can no longer tell its state', async t => {
  const guest = await makeContainer('stalled')
  await begin(guest, 'sleep 600')
  const folder = t.testdir()
  const path = process.env['PATH']
  const stalled = `case "$*" in *pause*) PATH='${path}' runc "$@";; esac; echo timeout of 10s reached >&2; exit 1`
  writeFileSync(join(folder, 'runc'), `#!/bin/sh\n${stalled}\n`, { mode: 0o755 })
  process.env['PATH'] = `${folder}:${path}`
  await t.rejects(
    whilePaused([guest], async () => {}),
    /cannot be paused: timeout of 10s reached/
  )
  process.env['PATH'] = path
  t.match(await findContainer(guest), { status: 'running' })
})

t.test('a container that an export has left paused is resumed by the next status check', async t => {
  const guest = await makeContainer('paused')
  await begin(guest, 'sleep 600')
  await t.rejects(
    whilePaused([guest], async () => {
      t.match(await findContainer(guest), { status: 'paused' })
      await container.status(guest) // As the next process of the role does after a crash.
      t.match(await findContainer(guest), { status: 'running' })
    }),
    /resumed while its files were being copied/
  )
})

t.test('a full volume takes no more of the disk, is reported, and grows', async t => {
  const small = await makeVolume('small')
  const guest = await makeContainer('filler', 'small:/data')
  t.ok(statSync(volumeFile(small)).blocks * 512 > 15 * MIB, 'its space is reserved')
  t.match(await execute(guest, 'cat /dev/zero > /data/all; touch /other'), /^[^\n]*No space left on device$/)
  t.equal(statSync(volumeFile(small)).size, 16 * MIB)
  await begin(guest, 'sleep 600')
  t.match(await volume.status(small), { problem: /it is full.* volume define small --size/, problemCode: 'full-disk' })
  t.match(await volume.status(sized(small, 2 ** 26)), {
    problem: /it cannot grow: it needs .* more in .*; free or add \d+ GiB on the node/
  })
  const larger = sized(small, 64)
  t.match((await volume.status(larger)).problem ?? 'grown', canGrowMounted() ? 'grown' : 'only while unused')
  await container.stop(guest)
  volumes.set('small', larger)
  t.equal(await execute(guest, 'head -c 20000000 /dev/zero > /data/more; ls -1 /data'), 'all\nmore')
})

t.test('a container keeps its changes when its disk gets a size, and can be stopped when that is full', async t => {
  const unlimited = await makeContainer('limited')
  await execute(unlimited, 'echo kept > /note; rm /var/db/first')
  const guest = sized(unlimited, 16)
  t.match(await execute(guest, 'cat /note; ls /var/db; cat /dev/zero > /all'), /^kept\n[^\n]*No space left on device$/)
  await begin(guest, 'cat /dev/zero >> /all; sleep 600')
  await until(async () => (await container.status(guest)).problem !== undefined)
  t.match(await container.status(guest), { process: 'running', problem: /its disk is full/ })
  await container.stop(guest)
  t.equal(await execute(sized(guest, 48), 'head -c 20000000 /dev/zero > /more; cat /note'), 'kept')
})
