/** Where guests are: no directory is taken for an empty one because its disk is not mounted. */
import { mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { Directories } from '../../../src/hypervisor/os/directories.ts'

const home = mkdtempSync(join(tmpdir(), 'hm-directories-'))
t.teardown(() => rmSync(home, { recursive: true }))
const disk = join(home, 'disk')
const other = join(home, 'other')

t.test('another directory is used when the present one has no guests', async t => {
  const directories = new Directories(home)
  mkdirSync(join(home, 'guests/V1'), { recursive: true })
  t.notOk(directories.change(disk))
  t.equal(directories.main, home)
  rmSync(join(home, 'guests/V1'), { recursive: true })
  t.ok(directories.change(disk))
  t.equal(new Directories(home).main, disk)
})

t.test('a directory that has lost its content is not used', async t => {
  const directories = new Directories(home)
  renameSync(disk, other)
  mkdirSync(disk)
  t.throws(() => directories.change(disk), /is its disk mounted/)
  t.throws(() => directories.change(home), /is its disk mounted/)
  rmSync(disk, { recursive: true })
  renameSync(other, disk)
  t.ok(directories.change(disk))
  t.ok(directories.change(undefined))
  t.equal(directories.main, home)
})
