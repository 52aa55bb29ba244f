/** The data of a volume is cached once where the node's disk allows that, and the volume works on other disks too. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { findProgram } from '@hivemind/system'
import t, { type Test } from 'tap'
import { MIB } from '../../../src/hypervisor/os/files.ts'
import {
  fileSystemProblem,
  keepReservations,
  makeFileSystem,
  mountAt
} from '../../../src/hypervisor/volumes/file-system.ts'
import { BTRFS } from '../../../src/hypervisor/volumes/formats/btrfs.ts'
import { EXT4 } from '../../../src/hypervisor/volumes/formats/ext4.ts'
import { unmountAt } from '../../../src/hypervisor/volumes/mounts.ts'

const ROWS = randomBytes(16 * MIB)

const output = (program: string, ...words: readonly string[]): string =>
  execFileSync(program, words, { encoding: 'utf8' }).trim()
const cachedBytes = (file: string): number => Number(output('fincore', '--bytes', '--noheadings', '--output=RES', file))

/** A volume with `ROWS`, on a node's disk of its own. */
async function createVolume(t: Test, { format = EXT4, type = 'ext4', sectorBytes = 512, stableWrites = 0 } = {}) {
  const directory = mkdtempSync('/var/tmp/hm-')
  const disk = join(directory, 'disk')
  const node = join(directory, 'node')
  const point = join(directory, 'guests/mount')
  const file = join(node, 'volume')
  const table = join(point, 'table')
  writeFileSync(disk, '')
  truncateSync(disk, 2_048 * MIB)
  output(`mkfs.${type}`, '-q', disk)
  const device = output('losetup', '--find', '--show', `--sector-size=${sectorBytes}`, disk)
  const flag = `/sys/block/${basename(device)}/queue/stable_writes`
  t.teardown(async () => {
    for (const mounted of [point, node]) await unmountAt(mounted)
    writeFileSync(flag, '0')
    output('losetup', '--detach', device)
    rmSync(directory, { recursive: true })
  })
  writeFileSync(flag, String(stableWrites))
  output('mount', '--mkdir', device, node)
  await makeFileSystem(file, { sizeMiB: 64, format }, point, async root => writeFileSync(join(root, 'table'), ROWS))
  const copiesAfterReading = (): number => {
    t.ok(readFileSync(table).equals(ROWS), 'the data is complete')
    return Math.floor((cachedBytes(table) + cachedBytes(file)) / ROWS.length)
  }
  return { guests: join(directory, 'guests'), file, point, table, copiesAfterReading }
}

const skip =
  fileSystemProblem() ??
  (['mkfs.btrfs', 'fincore'].some(name => findProgram(name) === undefined) && 'needs btrfs-progs and util-linux-extra')

for (const [name, format] of Object.entries({ ext4: EXT4, btrfs: BTRFS })) {
  t.test(`a volume with ${name} is cached once`, { skip }, async t => {
    const { file, point, copiesAfterReading } = await createVolume(t, { format })
    await mountAt(file, point)
    t.equal(copiesAfterReading(), 1)
  })
}

for (const [name, disk] of Object.entries({
  'sectors of 4 KiB': { sectorBytes: 4_096 },
  btrfs: { type: 'btrfs' },
  'stable writes': { stableWrites: 1 }
})) {
  t.test(`on a disk with ${name}, a volume works without direct I/O`, { skip }, async t => {
    const { file, point, table } = await createVolume(t, disk)
    await mountAt(file, point)
    t.equal(output('losetup', '--noheadings', '--output=DIO', '--associated', file), '0')
    t.ok(readFileSync(table).equals(ROWS))
  })
}

t.test('a volume that release 0.1.3 has mounted loses its second copy, and none of its data', { skip }, async t => {
  const { guests, file, point, table, copiesAfterReading } = await createVolume(t)
  output('mount', '--mkdir', '-o', 'loop,nodev,noinit_itable', file, point)
  t.ok(copiesAfterReading() >= 2)
  writeFileSync(table, ROWS)
  await keepReservations(guests)
  t.equal(copiesAfterReading(), 1)
  await unmountAt(point)
  await mountAt(file, point)
  t.equal(copiesAfterReading(), 1)
})

t.test('a reader of the file sees what the volume has written since the last read', { skip }, async t => {
  const { file, point, table } = await createVolume(t)
  await mountAt(file, point)
  const mark = randomBytes(32)
  t.notOk(readFileSync(file).includes(mark))
  writeFileSync(table, mark, { flag: 'r+', flush: true })
  t.ok(readFileSync(file).includes(mark))
})
