/** What is recognized as an image, and what is refused. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { examine } from '../../../src/hypervisor/images/formats/examine.ts'
import { HEAD_BYTES, recognize } from '../../../src/hypervisor/images/formats/recognize.ts'
import { lacksForGuests } from '../../support/guest-image.ts'

const directory = mkdtempSync(join(tmpdir(), 'hm-images-'))
t.teardown(() => {
  rmSync(directory, { recursive: true })
})

const NONE = Buffer.alloc(0)
const recognized = (head: Buffer, tail = NONE) => recognize({ head, tail })

/** A file that begins with zeros and has these bytes at some places. */
function bytes(parts: Readonly<Record<number, string>>): Buffer {
  const head = Buffer.alloc(HEAD_BYTES)
  for (const [at, text] of Object.entries(parts)) head.write(text, Number(at), 'latin1')
  return head
}

void t.test('formats are recognized by their content', async t => {
  t.same(recognized(bytes({ 510: '\x55\xaa' })), { type: 'disk', format: 'raw' })
  t.same(recognized(bytes({ 510: '\x55\xaa' }), Buffer.from('conectix')), { type: 'disk', format: 'vpc' })
  t.same(recognized(bytes({ 510: '\x55\xaaHdrS' })), { type: 'disk', format: 'raw' })
  t.same(recognized(bytes({ 510: '\x55\xaa', 514: 'HdrS' })), { type: 'kernel' })
  t.same(recognized(bytes({ 257: 'ustar' })), { type: 'rootfs' })
  t.same(recognized(bytes({ 0: '\x1f\x8b' })), { type: 'compressed', by: 'gzip' })
  t.throws(() => recognized(Buffer.from('root:x:0:0:root:/root:/bin/bash\n')), { message: /not a known image/ })
  t.throws(() => recognized(bytes({ 0: 'disk.raw', 257: 'ustar' })), { message: /unpack it with tar/ })
  t.throws(() => recognized(bytes({ 510: '\x55\xaa', 32769: 'CD001' })), { message: /an installation CD/ })
  t.throws(() => recognized(NONE), { message: /empty/ })
})

void t.test(
  'qemu-img makes disks that are recognized, and refused when they need other files',
  {
    skip: lacksForGuests()
  },
  async t => {
    const base = join(directory, 'base.qcow2')
    const make = (name: string, ...args: readonly string[]): string => {
      const path = join(directory, name)
      const { status, stderr } = spawnSync('qemu-img', ['create', '-q', ...args, path, '64M'], { encoding: 'utf8' })
      t.equal(status, 0, stderr)
      return path
    }
    make('base.qcow2', '-f', 'qcow2')
    t.same(await examine(base), { type: 'qcow2', sizeMiB: 64 })
    for (const format of ['vmdk', 'vdi', 'vhdx', 'vpc'])
      t.same(await examine(make(`disk.${format}`, '-f', format)), { type: 'disk', format })
    const refused = [
      make('overlay.qcow2', '-f', 'qcow2', '-b', base, '-F', 'qcow2'),
      make('data.qcow2', '-f', 'qcow2', '-o', `data_file=${join(directory, 'data')}`),
      make('flat.vmdk', '-f', 'vmdk', '-o', 'subformat=monolithicFlat'),
      make('child.vmdk', '-f', 'vmdk', '-b', join(directory, 'disk.vmdk'), '-F', 'vmdk')
    ]
    for (const path of refused) await t.rejects(examine(path), { message: /qemu-img convert/ }, path)
    const short = join(directory, 'short.qcow2')
    writeFileSync(short, readFileSync(base).subarray(0, 60))
    await t.rejects(examine(short), { message: /damaged/ })
  }
)
