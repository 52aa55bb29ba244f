/** Neither the real `fstrim` nor growth takes reserved space from a volume. */
import { execFileSync, spawnSync } from 'node:child_process'
import { closeSync, existsSync, mkdtempSync, openSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { findProgram } from '@hivemind/system'
import t, { type Test } from 'tap'
import {
  fileSystemProblem,
  keepReservations,
  makeFileSystem,
  mountFileSystem,
  reserve
} from '../../../src/hypervisor/volumes/file-system.ts'
import { BTRFS } from '../../../src/hypervisor/volumes/formats/btrfs.ts'
import { EXT4 } from '../../../src/hypervisor/volumes/formats/ext4.ts'
import type { Format } from '../../../src/hypervisor/volumes/formats/format.ts'
import { deviceOf, unmountAt } from '../../../src/hypervisor/volumes/mounts.ts'
import { holdMount } from '../../../src/hypervisor/volumes/protected/held-mounts.ts'

const SIZE_MIB = 64

/** The setting outlives a mount, so only a new device shows who has set it. */
const DEVICE_NUMBER = 10_000 + (process.pid % 10_000)
const DEVICE = `/dev/loop${DEVICE_NUMBER}`
/** LOOP_CTL_REMOVE of loop(4). */
const REMOVE_DEVICE = `open(C, "/dev/loop-control"); ioctl(C, 0x4C81, ${DEVICE_NUMBER})`

async function createVolume(t: Test, format: Format) {
  const directory = mkdtempSync('/var/tmp/hm-')
  const file = join(directory, 'volume')
  const point = join(directory, 'mount')
  await makeFileSystem(file, { sizeMiB: SIZE_MIB, format }, point, async () => {})
  execFileSync('losetup', [DEVICE, file])
  t.teardown(async () => {
    await unmountAt(point)
    execFileSync('losetup', ['--detach', DEVICE])
    execFileSync('perl', ['-e', REMOVE_DEVICE])
    rmSync(directory, { recursive: true })
  })
  const survivesTrim = (path = point): boolean => {
    t.error(spawnSync('fstrim', [path]).error)
    return statSync(file).blocks * 512 >= statSync(file).size
  }
  return { directory, file, point, survivesTrim }
}

const skip = fileSystemProblem() ?? (findProgram('mkfs.btrfs') === undefined && 'needs btrfs-progs')

for (const [name, format] of Object.entries({ ext4: EXT4, btrfs: BTRFS })) {
  t.test(`a volume with ${name} keeps its space`, { skip }, async t => {
    const { file, point, survivesTrim } = await createVolume(t, format)
    await mountFileSystem(file, point, SIZE_MIB)
    t.ok(survivesTrim())
  })
}

t.test('a volume takes back the space that its growth has zeroed', { skip }, async t => {
  const directory = mkdtempSync('/var/tmp/hm-')
  const file = join(directory, 'volume')
  const point = join(directory, 'mount')
  t.teardown(async () => {
    await unmountAt(point)
    rmSync(directory, { recursive: true })
  })
  await makeFileSystem(file, { sizeMiB: SIZE_MIB, format: EXT4 }, point, async () => {})
  // Only the growth of a mounted ext4 makes such holes, which not every sandbox allows.
  const { grow } = EXT4
  t.capture(EXT4, 'grow', async (...given: Parameters<typeof grow>) => {
    await grow(...given)
    execFileSync('fallocate', ['--punch-hole', '--offset=100M', '--length=2M', file])
  })
  t.equal(await mountFileSystem(file, point, 2 * SIZE_MIB), '')
  t.ok(statSync(file).blocks * 512 >= 2 * SIZE_MIB * 2 ** 20)
})

t.test(
  'a volume is unused once it is unmounted, although another program was probing its device',
  { skip },
  async t => {
    const directory = mkdtempSync('/var/tmp/hm-')
    const file = join(directory, 'volume')
    const point = join(directory, 'mount')
    t.teardown(() => rmSync(directory, { recursive: true }))
    await makeFileSystem(file, { sizeMiB: SIZE_MIB, format: EXT4 }, point)
    await mountFileSystem(file, point, SIZE_MIB)
    const probe = openSync(deviceOf(file) ?? '', 'r')
    const watch = setInterval(() => {
      if (existsSync(point)) return
      clearInterval(watch)
      closeSync(probe)
    })
    await unmountAt(point)
    t.equal(deviceOf(file), null)
  }
)

t.test('a standby keeps its space', { skip }, async t => {
  const volume = await createVolume(t, BTRFS)
  await reserve(volume.file, statSync(volume.file).size)
  await using held = await holdMount(volume)
  t.ok(volume.survivesTrim(held.path))
})

t.test('a volume that release 0.1.3 has mounted gets its space back', { skip }, async t => {
  const { directory, point, survivesTrim } = await createVolume(t, EXT4)
  execFileSync('mount', ['-o', 'X-mount.mkdir,noinit_itable', DEVICE, point])
  t.notOk(survivesTrim())
  await keepReservations(directory)
  t.ok(survivesTrim())
})
