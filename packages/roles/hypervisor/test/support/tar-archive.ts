/** Writes tar archives with names and links that no sane program would write (POSIX ustar). */
import { createHash } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import type { ImageFile } from '../../src/hypervisor/driver.ts'

const BLOCK = 512
const TYPES = { file: '0', hardLink: '1', link: '2', device: '3', blockDevice: '4', directory: '5' } as const

export interface TarEntry {
  readonly type: keyof typeof TYPES
  readonly name: string
  /** Content of a file, or target of a link. */
  readonly text?: string | Buffer
  readonly mode?: number
  readonly uid?: number
  /** Major and minor number of a device. */
  readonly numbers?: readonly [number, number]
}

export function tarArchive(entries: readonly TarEntry[]): Buffer {
  return Buffer.concat([...entries.map(tarEntry), Buffer.alloc(2 * BLOCK)])
}

function tarEntry({ type, name, text = '', mode = 0o755, uid = 0, numbers }: TarEntry): Buffer {
  const content = type === 'file' ? Buffer.from(text) : Buffer.alloc(0)
  const header = Buffer.alloc(BLOCK)
  const number = (value: number, length: number): string => `${value.toString(8).padStart(length - 1, '0')}\0`
  header.write(name, 0, 100)
  header.write(number(mode, 8) + number(uid, 8) + number(0, 8) + number(content.length, 12) + number(1e9, 12), 100)
  header.write(`        ${TYPES[type]}`, 148)
  if (type !== 'file') header.write(String(text), 157, 100)
  header.write('ustar\0' + '00', 257)
  if (numbers !== undefined) header.write(numbers.map(one => number(one, 8)).join(''), 329)
  header.write(
    number(
      header.reduce((sum, byte) => sum + byte, 0),
      7
    ),
    148
  )
  return Buffer.concat([header, content, Buffer.alloc(-content.length & (BLOCK - 1))])
}

/** What `docker save` writes. @param more - further fields of the image's configuration */
export function dockerArchive(config: object, layers: ReadonlyArray<readonly TarEntry[] | Buffer>, more = {}): Buffer {
  const names = layers.map((_, at) => `layer-${at}/layer.tar`)
  return tarArchive([
    { type: 'file', name: 'manifest.json', text: JSON.stringify([{ Config: 'config.json', Layers: names }]) },
    { type: 'file', name: 'config.json', text: JSON.stringify({ config, ...more }) },
    ...layers.map((layer, at) => ({
      type: 'file' as const,
      name: names[at] ?? '',
      text: Buffer.isBuffer(layer) ? layer : tarArchive(layer)
    }))
  ])
}

/** As the driver gets an image. */
export function imageFile(path: string, archive: Buffer): ImageFile {
  writeFileSync(path, archive)
  return { sha256: createHash('sha256').update(archive).digest('hex'), format: 'rootfs', path, parameters: '' }
}
