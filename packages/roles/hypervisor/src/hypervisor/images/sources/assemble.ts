/** Makes an image of a configuration and layers. It reads only those layers that no hypervisor has. */
import { createHash } from 'node:crypto'
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { limitBytes } from '@hivemind/system/transfer'
import * as z from 'zod'
import { LAYERS_MAX, layerId, VOLUME } from '../../../shared/image.ts'
import { copyToFile } from '../../os/files.ts'
import { compressionOf, decompress } from '../formats/examine.ts'
import { readImageConfig } from '../formats/image-config.ts'
import { type Layer, writeManifest } from '../formats/manifest.ts'
import { architectureIn, JSON_BYTES_MAX } from '../formats/oci.ts'
import { counter, type Imported, type ImportTools } from './import.ts'

export interface LayerTools extends ImportTools {
  /** A layer that this node has, or gets from another one; null if none has it. */
  readonly findLayer: (sha256: string) => Promise<Layer | null>
  readonly addLayer: (path: string, sha256: string) => Promise<void>
  /** Counts bytes that are written to the disk against the caller's share. */
  readonly meter: (chunks: AsyncIterable<Buffer>) => AsyncIterable<Buffer>
}

export interface ImageParts {
  /** JSON of its configuration. */
  readonly config: unknown
  /** The bytes of each layer, which may be compressed. */
  readonly layers: ReadonlyArray<() => AsyncIterable<Buffer>>
}

const configFile = z.object({
  config: z.unknown().optional(),
  rootfs: z.object({ diff_ids: z.array(z.string().regex(/^sha256:[0-9a-f]{64}$/)) }).optional()
})

/** @param bytesMax - the limit for all layers without compression */
export async function assemble(parts: ImageParts, bytesMax: number, tools: LayerTools): Promise<Imported> {
  const { config, hashes } = readConfig(parts)
  // This also refuses a configuration that no container could start with, before any layer is read.
  const volumes = readImageConfig(parts.config)
    .volumes.filter(path => Buffer.byteLength(path) <= VOLUME.characters)
    .slice(0, VOLUME.count)
  const layers: Layer[] = []
  let bytes = 0
  for (const [index, open] of parts.layers.entries()) {
    const say = (text: string): void => tools.say(`layer ${index + 1} of ${parts.layers.length}: ${text}`)
    const sha256 = hashes[index]
    const layer =
      (sha256 === undefined ? null : await tools.findLayer(sha256)) ??
      (await readLayer(open(), sha256, Math.max(0, bytesMax - bytes), { ...tools, say }))
    layers.push(layer)
    bytes += layer.bytes
    if (bytes > bytesMax) throw tooLarge()
  }
  const path = join(tools.work, 'manifest')
  const text = writeManifest({ config: { config }, layers })
  if (Buffer.byteLength(text) > JSON_BYTES_MAX) throw new Error('the image configuration is larger than 4 MiB')
  await writeFile(path, text)
  // The manifest leaves it out, so that an image keeps the hash that earlier releases gave it.
  const architecture = architectureIn(parts.config)
  return {
    path,
    facts: {
      sha256: createHash('sha256').update(text).digest('hex'),
      bytes: bytes + Buffer.byteLength(text),
      format: 'rootfs',
      sizeMiB: 0,
      parameters: '',
      layers: layers.map(({ sha256 }) => layerId(sha256)),
      volumes,
      ...(architecture && { architecture })
    }
  }
}

export const tooLarge = (): Error =>
  new Error('the image is larger than the hypervisor role\'s "imageMaxMiB" setting allows')

function readConfig({ config, layers }: ImageParts): { readonly config: unknown; readonly hashes: readonly string[] } {
  if (layers.length === 0 || layers.length > LAYERS_MAX)
    throw new Error(`the image has ${layers.length} layers; expected 1 to ${LAYERS_MAX}`)
  const read = configFile.safeParse(config).data
  if (read === undefined) throw new Error('the configuration of the image is missing or damaged')
  const hashes = read.rootfs?.diff_ids.map(digest => digest.slice('sha256:'.length))
  if (hashes !== undefined && hashes.length !== layers.length)
    throw new Error(`the image has ${layers.length} layers, but its configuration lists ${hashes.length}`)
  return { config: read.config, hashes: hashes ?? [] }
}

async function readLayer(
  chunks: AsyncIterable<Buffer>,
  expected: string | undefined,
  bytesMax: number,
  { work, signal, say, addLayer, meter }: LayerTools
): Promise<Layer> {
  const received = join(work, 'received')
  const plain = join(work, 'plain')
  let layer = await copyToFile(meter(limitBytes(chunks, bytesMax, tooLarge)), received, counter('receiving', null, say))
  const by = await compressionOf(received)
  if (by !== null) {
    const unpacked = limitBytes(decompress(by, received, signal), bytesMax, tooLarge)
    layer = await copyToFile(meter(unpacked), plain, counter('decompressing', null, say))
    await rm(received)
    // The driver would decompress it once more, beyond the limit.
    if ((await compressionOf(plain)) !== null) throw new Error('a layer is compressed twice')
  }
  if (expected !== undefined && layer.sha256 !== expected)
    throw new Error(`a layer is damaged: it has the SHA-256 ${layer.sha256}, expected ${expected}`)
  await addLayer(by === null ? received : plain, layer.sha256)
  return layer
}
