/**
 * What an image says about itself: the archives of `docker save` and `skopeo`, and the configuration of the container.
 * Pure. See https://github.com/opencontainers/image-spec
 */
import * as z from 'zod'

const list = z.array(z.string()).nullish().transform(value => value ?? [])
const text = z.string().nullish().transform(value => value ?? '')

const settings = z.object({
  User: text, Env: list, Entrypoint: list, Cmd: list, WorkingDir: text, StopSignal: text
})
const configFile = z.object({ config: settings.nullish() })

/** What runs in a container, unless its guest says something else. */
export interface ImageConfig {
  readonly entrypoint: readonly string[]
  readonly command: readonly string[]
  /** `NAME=value` */
  readonly environment: readonly string[]
  readonly directory: string
  /** Name or number, with or without a group: `www-data:1000`. */
  readonly user: string
  /** Empty for SIGTERM. */
  readonly stopSignal: string
}

/** Of an archive of files that says nothing. */
export const NO_CONFIG: ImageConfig = {
  entrypoint: [], command: [], environment: [], directory: '', user: '', stopSignal: ''
}

export function readImageConfig (json: unknown): ImageConfig {
  const { config } = configFile.parse(json)
  if (config === undefined || config === null) return NO_CONFIG
  const { Entrypoint, Cmd, Env, WorkingDir, User, StopSignal } = config
  return {
    entrypoint: Entrypoint, command: Cmd, environment: Env, directory: WorkingDir, user: User, stopSignal: StopSignal
  }
}

/** Names of files in the archive. */
export interface ImageFiles { readonly config: string, readonly layers: readonly string[] }

const dockerManifest = z.array(z.object({ Config: z.string(), Layers: z.array(z.string()).max(1_000) }))
const descriptor = z.object({
  digest: z.string().regex(/^sha(256|512):[0-9a-f]+$/), mediaType: text,
  platform: z.object({ os: text, architecture: text }).nullish()
})
const ociIndex = z.object({ manifests: z.array(descriptor) })
const ociManifest = z.object({ config: descriptor, layers: z.array(descriptor).max(1_000) })

/** In the words of Go, which images use. */
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' }

/**
 * @param read - JSON of a file of the archive; null if there is none
 * @param architecture - of this node, as in `process.arch`
 * @returns null for an archive that is no image, but has the files of a system
 */
export function findImage (read: (name: string) => unknown, architecture: string): ImageFiles | null {
  const docker = dockerManifest.safeParse(read('manifest.json')).data
  if (docker !== undefined) {
    const { Config, Layers } = onlyOne(docker, 'images')
    return { config: Config, layers: Layers }
  }
  if (read('oci-layout') === null) return null
  const wanted = ARCHITECTURES[architecture] ?? architecture
  let index = ociIndex.parse(read('index.json'))
  for (let depth = 0; depth < 3; depth++) {
    const fitting = index.manifests.filter(({ platform }) => (platform?.architecture || wanted) === wanted)
    const name = blobOf(onlyOne(fitting, `images for ${wanted}`))
    const manifest = ociManifest.safeParse(read(name)).data
    if (manifest !== undefined) return { config: blobOf(manifest.config), layers: manifest.layers.map(blobOf) }
    index = ociIndex.parse(read(name))
  }
  throw new Error('the index of the image has too many levels')
}

const blobOf = ({ digest }: z.output<typeof descriptor>): string => `blobs/${digest.replace(':', '/')}`

function onlyOne<Item> (items: readonly Item[], what: string): Item {
  const [item] = items
  if (item === undefined || items.length > 1)
    throw new Error(`the archive has ${items.length} ${what}, expected one; save one image for each archive`)
  return item
}
