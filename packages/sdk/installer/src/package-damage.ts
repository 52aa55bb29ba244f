/** Finds what a bad download has done to a Debian package, which is an ar archive; see deb(5). */
import { finished } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'

const MAGIC = '!<arch>\n'
const HEADER_BYTES = 60
/** The name of a member, and its size after the time, owner, group and mode. */
const HEADER = /^(?=([\w.-]+)).{48}(\d+) *`\n$/
const LAST_MEMBER = /^data\.tar(\.(gz|xz|zst|bz2|lzma))?$/

/**
 * Our packages use gzip, which has a checksum. Of members in another format, only the length is checked.
 *
 * @returns null if nothing is damaged, or if this is another kind of file, which dpkg then refuses
 */
export async function findDamage(content: Buffer): Promise<string | null> {
  if (content.toString('latin1', 0, MAGIC.length) !== MAGIC) return null
  for (let offset = MAGIC.length; offset + HEADER_BYTES <= content.length;) {
    const start = offset + HEADER_BYTES
    const [, name, size] = HEADER.exec(content.toString('latin1', offset, start)) ?? []
    if (name === undefined) return `the header at byte ${offset} is invalid`
    const end = start + Number(size)
    if (end > content.length) return `it is ${content.length} bytes long, expected at least ${end}`
    if (name.endsWith('.gz') && !(await isIntactGzip(content.subarray(start, end)))) return `its ${name} is corrupt`
    if (LAST_MEMBER.test(name)) return null
    offset = end + (end % 2)
  }
  return 'it has no data.tar'
}

const isIntactGzip = async (content: Buffer): Promise<boolean> =>
  await finished(
    createGunzip({ chunkSize: 2 ** 20 })
      .end(content)
      .resume()
  ).then(
    () => true,
    () => false
  )
