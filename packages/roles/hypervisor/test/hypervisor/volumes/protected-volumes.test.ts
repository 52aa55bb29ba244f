/** Protected volumes on real btrfs: their conversion, growth, moves and snapshots, also when the role is killed. */

import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { run } from '@hivemind/system'
import t from 'tap'
import { Survey } from '../../../src/hypervisor/backups/survey.ts'
import type { VolumeFile } from '../../../src/hypervisor/driver.ts'
import { mountVolume, releaseMounts } from '../../../src/hypervisor/drivers/container/mounts/volumes.ts'
import { MIB } from '../../../src/hypervisor/os/files.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { protectionProblem, readBtrfs } from '../../../src/hypervisor/volumes/btrfs.ts'
import { convertVolume, dropConversion, prepareConversion } from '../../../src/hypervisor/volumes/conversion.ts'
import { pointOf, volume, volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { growFileSystem, makeFileSystem, sizeMiBOf } from '../../../src/hypervisor/volumes/file-system.ts'
import { BTRFS } from '../../../src/hypervisor/volumes/formats/btrfs.ts'
import { isProtected } from '../../../src/hypervisor/volumes/formats/recognize.ts'
import { reserveGrowth } from '../../../src/hypervisor/volumes/growth.ts'
import { deviceOf } from '../../../src/hypervisor/volumes/mounts.ts'
import {
  openSnapshot,
  receiveSnapshot,
  type VolumeSnapshot
} from '../../../src/hypervisor/volumes/protected/snapshots.ts'
import { protectedFileMiB, protectedSizeMiB, sizeOf, volumeDefinition } from '../../../src/shared/volume.ts'
import { until } from '../../support/container-node.ts'
import { inVolume, MovingNode } from '../../support/moving-node.ts'
import { ATTRIBUTES, addAttributes, describeFiles, FILES, shell } from '../../support/odd-files.ts'
import { storedVm } from '../../support/records.ts'

const skip = (await volume.problem()) ?? (await protectionProblem())
if (skip !== null) {
  t.pass('', { skip })
  process.exit()
}

const directory = mkdtempSync(join(tmpdir(), 'hm-protected-'))
const node = new MovingNode(directory)
t.teardown(() => {
  node.transfer.close()
  rmSync(directory, { recursive: true })
})

const fileOf = (guest: Guest): VolumeFile => ({
  file: volumeFile(guest),
  directory: guest.directory,
  sizeMiB: sizeOf(guest.vm)
})
const filesOf = async (guest: Guest): Promise<string> =>
  await inVolume(guest, root => describeFiles(join(root, 'data')))
const unused = async (guest: Guest): Promise<boolean> => await until(() => deviceOf(volumeFile(guest)) === null)
const snapshotsAt = (root: string): string => shell('btrfs subvolume list -s .', root)
const write = async (root: string, name: string, mebibytes: number): Promise<unknown> =>
  await run('dd', ['if=/dev/zero', `of=${join(root, 'data', name)}`, 'bs=1M', `count=${mebibytes}`, 'conv=notrunc'])

async function made(sizeMiB: number, fields: object = { backup: 'daily' }): Promise<Guest> {
  const guest = node.guest({ ...volumeDefinition(sizeMiB), ...fields })
  await volume.provision(guest)
  return guest
}

async function withOddFiles(): Promise<Guest> {
  const guest = await made(16, {})
  await inVolume(guest, root => shell(FILES, join(root, 'data')))
  await unused(guest)
  addAttributes(guest)
  return guest
}

async function taken(guest: Guest): Promise<VolumeSnapshot> {
  const snapshot = await openSnapshot(() => fileOf(guest), 'backup')
  await snapshot.take()
  return snapshot
}

/** Another process of the role, whose code has `module` and `volume`. */
function startRole(name: string, guest: Guest, code: string): ChildProcess {
  const path = JSON.stringify(import.meta.resolve(`../../../src/hypervisor/volumes/${name}.ts`))
  const head = `const module = await import(${path}), volume = ${JSON.stringify(fileOf(guest))}\n`
  const words = ['--conditions=hivemind-src', '--input-type=module', '-e', head + code]
  return spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'inherit'] })
}

t.test('the size of a volume follows from the length of its file', async t => {
  const sizes = [...Array(20_000).keys(), 67_108_863].map(at => at + 1)
  t.same(
    sizes.filter(size => protectedSizeMiB(protectedFileMiB(size)) !== size),
    []
  )
  t.same([2_048, 8_192, 102_400].map(protectedFileMiB), [4_352, 16_640, 134_400])
})

t.test('all files survive a killed conversion, its repetition, and a move', async t => {
  const guest = await withOddFiles()
  const before = await filesOf(guest)
  t.equal(before.match(/SCHILY.xattr/g)?.length, ATTRIBUTES.length)
  // It starts fallocate, mkfs, btrfs, mount, two tars, sync and umount, and dies right after starting one of them.
  for (const step of [2, 3, 6, 8]) {
    await unused(guest)
    const role = startRole(
      'conversion',
      guest,
      `let started = 0
      process.getBuiltinModule('diagnostics_channel').subscribe('child_process', () => {
        if (++started === ${step}) queueMicrotask(() => process.kill(process.pid, 'SIGKILL'))
      })
      await module.convertVolume(() => volume, new AbortController().signal)`
    )
    t.same(await once(role, 'exit'), [null, 'SIGKILL'])
    await until(
      async () =>
        await dropConversion(fileOf(guest)).then(
          () => true,
          () => false
        )
    )
    t.same([readdirSync(guest.disks), await filesOf(guest)], [['volume.ext4'], before], `killed at program ${step}`)
  }
  await unused(guest)
  await convertVolume(() => fileOf(guest), guest.signal)
  t.equal(await filesOf(guest), before)
  t.has(await volume.status(guest), { isProtected: true, sizeMiB: 16 })

  await inVolume(guest, root => shell('head -c 99999 /dev/urandom > one; cp --reflink one two', join(root, 'data')))
  const next = node.next(guest)
  await node.move(guest, next, volume)
  t.equal(await filesOf(next), await filesOf(guest))
  t.has(await volume.status(next), { isProtected: true, sizeMiB: 16 })
  t.not(readBtrfs(volumeFile(next))?.uuid, readBtrfs(volumeFile(guest))?.uuid)
  await unused(guest)
})

t.test('a volume is not converted while it is mounted, or without the space', async t => {
  const guest = await made(16, {})
  await inVolume(guest, async () => t.notOk(await convertVolume(() => fileOf(guest), guest.signal)))
  await t.rejects(prepareConversion({ ...fileOf(guest), sizeMiB: 67_108_864 }), /to spare/)
  t.notOk(isProtected(volumeFile(guest)))
})

t.test('a stream that is damaged or cut leaves no volume', async t => {
  const guest = await made(16)
  const stream = Buffer.from(
    await inVolume(guest, root =>
      shell('echo row > data/table; btrfs -q subvolume snapshot -r . sent; btrfs -q send sent', root)
    ),
    'latin1'
  )
  const next = node.next(guest)
  const damaged = Buffer.from(stream.toString('latin1').replace('row', 'cow'), 'latin1')
  for (const bytes of [damaged, stream.subarray(0, -15), Buffer.alloc(0)]) {
    await t.rejects(
      makeFileSystem(
        volumeFile(next),
        { sizeMiB: 16, format: BTRFS },
        pointOf(next),
        async root => await receiveSnapshot(Readable.from([bytes]), root, next.signal)
      ),
      /btrfs ended with/
    )
    t.same(readdirSync(next.disks), [])
  }
})

t.test('a volume is full at its size, grows while it is in use, and keeps its space reserved', async t => {
  const guest = await made(32)
  const file = volumeFile(guest)
  await inVolume(guest, async root => {
    await write(root, 'table', 32)
    shell('sync -f .', root)
    t.match(await volume.status(guest), { sizeMiB: 32, problem: /it is full/ })
    t.equal(await growFileSystem(file, await reserveGrowth(file)), '')
    t.has(await volume.status(guest), { sizeMiB: 160, usedPercent: 20 })
  })
  t.ok(statSync(file).blocks * 512 >= protectedFileMiB(sizeMiBOf(file)) * MIB)
})

t.test('a volume grows for writes that still wait in memory', async t => {
  const guest = await made(32)
  await inVolume(guest, async root => {
    t.equal(await reserveGrowth(volumeFile(guest)), 0)
    shell('head -c 24M /dev/zero >> table', root)
    t.equal(await reserveGrowth(volumeFile(guest)), 160)
  })
})

t.test('a small volume is enlarged for the files of an image, unless its size is stated', async t => {
  const guest = await made(32)
  const file = volumeFile(guest)
  const { directory } = guest
  const seed = async (grows: boolean): Promise<string> =>
    await mountVolume({ ...guest, volume: () => ({ file, directory, sizeMiB: 32, grows }) }, 'data', async point => {
      await run('sh', ['-c', 'fallocate -l 400M "$0" || ! rm "$0"', join(point, 'large')])
    })
  t.teardown(async () => await releaseMounts(guest))
  await t.rejects(seed(false), /No space left/)
  await seed(true)
  t.equal(sizeMiBOf(file), 2_048)
})

t.test('a service overwrites its full volume twice during a backup', async t => {
  const guest = await made(300)
  await inVolume(guest, async root => {
    await write(root, 'table', 300)
    const snapshot = await taken(guest)
    snapshot.signal.addEventListener('abort', () => void snapshot.release())
    try {
      for (let round = 0; round < 2; round++) await t.resolves(write(root, 'table', 300))
    } finally {
      await snapshot.release()
    }
  })
})

t.test('a snapshot is given up before the file is full, and the service gets its space', async t => {
  const guest = await made(64)
  await inVolume(guest, async root => {
    await write(root, 'index', 80)
    await write(root, 'table', 120)
    const snapshot = await taken(guest)
    await write(root, 'table', 120)
    await until(async () => snapshot.signal.aborted)
    shell('sync -f .', root)
    await t.resolves(write(root, 'empty', 0), 'data has claimed all the space, and a file can still be created')
    t.match(snapshot.signal.reason, { message: /the service needs the space/ })
    await snapshot.release()
    t.equal(snapshotsAt(root), '')
    shell('btrfs subvolume sync .', root)
    await t.resolves(write(root, 'more', 100))
  })
})

t.test('a snapshot is deleted when the role is killed, or by the next check if its shell dies too', async t => {
  const guest = await made(16)
  for (const isHolderKilled of [false, true]) {
    const role = startRole(
      'protected/snapshots',
      guest,
      `await (await module.openSnapshot(() => volume, 'backup')).take()
      console.log('taken')`
    )
    await once(role.stdout as Readable, 'data')
    t.not(await inVolume(guest, snapshotsAt), '')
    const holder = Number(readFileSync(`/proc/${role.pid}/task/${role.pid}/children`, 'utf8'))
    if (isHolderKilled && holder > 1) process.kill(-holder, 'SIGKILL')
    role.kill('SIGKILL')
    if (isHolderKilled) await volume.status(guest)
    await unused(guest)
    t.equal(await inVolume(guest, snapshotsAt), '')
  }
  t.same(readdirSync(guest.directory), [])
})

t.test(
  'a file that was written just before its snapshot looks changed to the next backup, and others do not',
  async t => {
    const guest = await made(16)
    await inVolume(guest, async root => await write(root, 'table', 1))
    const snapshot = await taken(guest)
    t.teardown(async () => await snapshot.release())
    const changedAt = (): number => statSync(join(snapshot.path, 'data/table')).ctimeMs
    const written = changedAt()
    for (const [ageMs, isMarked] of [
      [3_600_000, false],
      [100, true]
    ] as const) {
      const options = { at: written + ageMs, holeBytesMax: 0, signal: guest.signal, found: async () => {} }
      await new Survey(snapshot.path, options).visit('data')
      t.equal(changedAt() !== written, isMarked)
    }
  }
)

t.test('a move does not wait for a backup', async t => {
  const guest = await made(16)
  const snapshot = await taken(guest)
  t.has(await volume.status({ ...guest, vm: storedVm(guest.vm, { moveTo: 'B', move: 1 }) }), { process: 'sending' })
  t.match(snapshot.signal.reason, { message: /the volume moves/ })
  await snapshot.release()
  t.notOk(existsSync(snapshot.path))
  await unused(guest)
})

t.test('a volume with a subvolume in it gets no snapshot, which would lack those files', async t => {
  const guest = await made(16)
  await inVolume(guest, root => shell('btrfs subvolume create data/nested; echo row > data/nested/table', root))
  await t.rejects(taken(guest), /would omit "volume\/data\/nested"/)
  await t.rejects(node.move(guest, node.next(guest), volume), /would omit/)
  await unused(guest)
})
