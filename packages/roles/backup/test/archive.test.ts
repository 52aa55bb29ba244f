/** Single files from a snapshot that a hypervisor may have forged, with the real restic. */
import { execFileSync } from 'node:child_process'
import { linkSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { gzipSync } from 'node:zlib'
import { type FilesMessage, VOLUME_BACKUP } from '@hivemind/contracts'
import { findProgram } from '@hivemind/system'
import { restic } from '@hivemind/system/restic'
import t, { type Test } from 'tap'
import { archiveOf } from '../src/files/archive.ts'

const skip = findProgram('restic') === undefined && 'needs restic'

const { root, content, rest } = VOLUME_BACKUP

/** Fetch a whole volume. @param packRest - gets the root of the volume, and returns its `rest.tar` */
async function fetchFrom(t: Test, packRest: (volume: string) => Buffer): Promise<readonly FilesMessage[]> {
  const cwd = t.testdir({ [root]: { [content]: { file: 'text' } } })
  const access = { repository: join(cwd, 'repository'), password: 'secret', keys: {} }
  writeFileSync(join(cwd, rest), packRest(join(cwd, root)))
  await restic(access, ['init'])
  await restic(access, ['backup', root, rest], { cwd })
  return await Readable.from(archiveOf({ access, snapshot: 'latest', options: {} }, [])).toArray()
}

const pack = (cwd: string, ...words: readonly string[]): Buffer =>
  execFileSync('tar', ['--create', '--xattrs', '--sparse', '--blocking-factor=1', ...words], { cwd })

t.test('a compressed archive in a snapshot is refused', { skip }, async t => {
  await t.rejects(
    fetchFrom(t, volume => gzipSync(pack(volume, content))),
    /the archive is compressed/
  )
})

t.test('an archive that is cut off is refused, because it may have named more files', { skip }, async t => {
  await t.rejects(
    fetchFrom(t, volume => pack(volume, content).subarray(0, -1_100)),
    /incomplete/
  )
})

t.test('sparse files are named as left out, also those with the header for over 8 GiB of data', { skip }, async t => {
  const names = ['disk'.repeat(40), 'two\nlines', 'link']
  const messages = await fetchFrom(t, volume => {
    const [large = '', small = '', link = ''] = names.map(name => join(content, name))
    for (const path of [large, small]) {
      writeFileSync(join(volume, path), Buffer.alloc(200 * 1_024, 1))
      truncateSync(join(volume, path), 2 ** 20)
    }
    linkSync(join(volume, small), join(volume, link))
    // GNU tar adds this field when the map and the data are too large for the plain header.
    const first = pack(volume, `--pax-option=size:=${512 + 200 * 1_024}`, large).subarray(0, -1_024)
    const archive = Buffer.concat([first, pack(volume, small, link)])
    for (const path of [large, small, link]) rmSync(join(volume, path))
    return archive
  })
  t.strictSame(
    messages.flatMap(message => (message.type === 'left-out' ? [message.path] : [])),
    names
  )
  t.strictSame(messages.at(-1), { type: 'end' })
})
