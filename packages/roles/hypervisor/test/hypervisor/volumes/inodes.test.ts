/** A lack of inodes is named, and more size really adds some. The file systems are real. */

import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { type Test } from 'tap'
import { fullDisk } from '../../../src/hypervisor/drivers/container/mounts/full-disk.ts'
import { ROOT_FILE } from '../../../src/hypervisor/drivers/container/mounts/volumes.ts'
import { rootOf } from '../../../src/hypervisor/drivers/container/paths.ts'
import type { Guest } from '../../../src/hypervisor/own-driver.ts'
import { growthProblem } from '../../../src/hypervisor/problems.ts'
import { volume, volumeFile } from '../../../src/hypervisor/volumes/driver.ts'
import { growFileSystem, makeFileSystem, measureFill, mountAt } from '../../../src/hypervisor/volumes/file-system.ts'
import { EXT4 } from '../../../src/hypervisor/volumes/formats/ext4.ts'
import { floorProblem, nextSizeMiB } from '../../../src/hypervisor/volumes/growth.ts'
import { isMounted, unmountAt } from '../../../src/hypervisor/volumes/mounts.ts'
import { restoreVm } from '../../../src/shared/vm.ts'
import { volumeDefinition } from '../../../src/shared/volume.ts'

const skip = (await volume.problem()) ?? false

function guestOf(t: Test, name: string, definition: Record<string, unknown>): Guest {
  const home = mkdtempSync(join(tmpdir(), 'hm-inodes-'))
  const guest = { vm: restoreVm(name, name, definition), disks: home, directory: home } as Guest
  mkdirSync(rootOf(guest), { recursive: true })
  t.teardown(async () => {
    await unmountAt(rootOf(guest))
    rmSync(home, { recursive: true })
  })
  return guest
}

async function mountWithoutInodes(t: Test, file: string, point: string): Promise<void> {
  await makeFileSystem(file, { sizeMiB: 16, format: EXT4 }, point)
  await mountAt(file, point)
  if (!isMounted(point)) throw new Error(`${point} is not mounted`)
  t.throws(
    () => {
      for (let name = 0; ; name++) writeFileSync(join(point, `${name}`), '')
    },
    { code: 'ENOSPC' }
  )
}

for (const state of ['mounted', 'unmounted']) {
  t.test(`a volume without inodes says so while ${state}, and the advised size adds some`, { skip }, async t => {
    const guest = guestOf(t, 'volume.files', volumeDefinition(16, 'local'))
    const file = volumeFile(guest)
    const point = rootOf(guest)
    await mountWithoutInodes(t, file, point)
    if (state === 'unmounted') await unmountAt(point)
    const { problem = '' } = await volume.status(guest)
    t.match(problem, /^it is running out of inodes, because it has too many files; .* volume define files --size \d+m$/)
    await unmountAt(point)
    t.equal(await growFileSystem(file, Number(/(\d+)m$/.exec(problem)?.[1])), '')
    t.match(await volume.status(guest), { problem: undefined, usedPercent: 50 })
  })
}

t.test('a volume that grows by itself gets inodes, and names them at the floor', { skip }, async t => {
  const guest = guestOf(t, 'volume.files', volumeDefinition(16, 'local'))
  const file = volumeFile(guest)
  const point = rootOf(guest)
  await mountWithoutInodes(t, file, point)
  await unmountAt(point)
  const fill = await measureFill(file)
  t.match(floorProblem('it', file, { ...fill, sizeMiB: 2 ** 30, usedPercent: 100 }), /^it is running out of inodes, /)
  t.match(growthProblem(guest.vm, 'a', 'it is in use', fill.isByInodes).cause, /needs more inodes, .*: it is in use$/)
  t.equal(await growFileSystem(file, nextSizeMiB(fill, 1_024)), '')
  await mountAt(file, point)
  t.ok(statfsSync(point).ffree > 0)
})

t.test('the disk of a container without inodes is advised a size that adds some', { skip }, async t => {
  const guest = guestOf(t, 'box', { driver: 'container', memoryMiB: 64 })
  await mountWithoutInodes(t, join(guest.disks, ROOT_FILE), rootOf(guest))
  t.match(fullDisk(guest).problem, /vm define box --disk 256m\).* It is short of inodes/)
})
