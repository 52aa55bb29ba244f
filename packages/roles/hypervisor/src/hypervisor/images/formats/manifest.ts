/**
 * The file of an image with layers: its configuration, and the SHA-256 of each layer without compression. That is the
 * "diff ID" of OCI, and the same in a registry and in an archive, so both give the same image. Pure.
 */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import { LAYERS_MAX } from '../../../shared/image.ts'

/** Every manifest begins with this text. */
export const MANIFEST_HEAD = '{"hivemindImage":1,'

const manifest = z.object({
  /** The OCI configuration of the image. */
  config: z.unknown(),
  /** The lowest one first. */
  layers: z
    .array(z.object({ sha256: z.string().regex(/^[0-9a-f]{64}$/), bytes: z.int().min(0) }))
    .min(1)
    .max(LAYERS_MAX)
})
export type Manifest = z.output<typeof manifest>
export type Layer = Manifest['layers'][number]

export const writeManifest = ({ config, layers }: Manifest): string =>
  JSON.stringify({ hivemindImage: 1, config, layers })

export const readManifest = (text: string): Manifest => manifest.parse(JSON.parse(text))

/** For each layer, a hash of it and all below it: its files depend on those. OCI calls it the "chain ID". */
export function chainOf(layers: readonly Layer[]): readonly string[] {
  let below = ''
  return layers.map(({ sha256 }) => {
    below = createHash('sha256').update(`${below} ${sha256}`).digest('hex')
    return below
  })
}
