/**
 * Finds the configuration and the layers of an image: in the archives of Docker, Podman and Buildah, in an OCI layout,
 * or in a registry. Pure. See https://github.com/opencontainers/image-spec
 */
import { goArchitecture } from '@hivemind/contracts'
import { unmetInput } from '@hivemind/role'
import * as z from 'zod'

/** Names of files in an archive or a layout. */
export interface ImageFiles {
  readonly config: string
  readonly layers: readonly string[]
}

/** @returns the JSON in a file; null if there is none */
export type ReadJson = (name: string) => Promise<unknown>

/** The largest manifest, index or configuration. Registries accept no larger manifests. */
export const JSON_BYTES_MAX = 4 * 1_048_576

const text = z
  .string()
  .nullish()
  .transform(value => value ?? '')
const dockerManifest = z.array(
  z.object({
    Config: z.string(),
    Layers: z.array(z.string()).max(1_000),
    RepoTags: z.array(z.string()).nullish()
  })
)
const descriptor = z.object({
  digest: z.string().regex(/^sha(256|512):[0-9a-f]{1,128}$/),
  platform: z.object({ os: text, architecture: text, variant: text }).nullish(),
  annotations: z.record(z.string(), z.string()).nullish()
})
type Descriptor = z.output<typeof descriptor>
const ociIndex = z.object({ manifests: z.array(descriptor) })
const ociManifest = z.object({ config: descriptor, layers: z.array(descriptor).max(1_000) })

const TAG = 'org.opencontainers.image.ref.name'
const INDEXES_MAX = 3

const platformOf = z.object({ os: text, architecture: text })

/** Only these two exclude each other for certain: a 64-bit processor may run a 32-bit image. */
export const architectureIn = (config: unknown): string | undefined =>
  ['amd64', 'arm64'].find(name => name === platformOf.safeParse(config).data?.architecture)

/**
 * @param asked - the architecture that the client wants; by default that of this node
 * @throws when the configuration of an image says that it is for other machines
 */
export function checkPlatform(config: unknown, asked: string | undefined): void {
  const architecture = asked ?? process.arch
  const found = platformOf.safeParse(config).data
  const wanted = `linux/${goArchitecture(architecture)}`
  const platform = `${found?.os || 'linux'}/${found?.architecture || goArchitecture(architecture)}`
  if (platform === wanted) return
  if (asked !== undefined)
    throw unmetInput('architecture', `the image is for ${platform.slice(0, 50)}, not for ${wanted}`)
  throw unmetInput(
    'architecture',
    `the image is for ${platform.slice(0, 50)}, but this node is ${wanted}; ` +
      `build it with --platform ${wanted}, or choose another node with --on`
  )
}

/**
 * @param architecture - as in `process.arch`
 * @param tag - chooses one of several images; empty if there is only one
 * @returns null for an archive that is no image, but a plain root file system
 */
export async function findImage(read: ReadJson, architecture: string, tag = ''): Promise<ImageFiles | null> {
  const docker = dockerManifest.safeParse(await read('manifest.json')).data
  if (docker !== undefined) {
    const { Config, Layers } = chooseByTag(docker, tag, ({ RepoTags }) => RepoTags ?? [])
    return { config: Config, layers: Layers }
  }
  if ((await read('oci-layout')) === null) return null
  const { manifests } = readIndex(await read('index.json'))
  const chosen = chooseByTag(forPlatform(manifests, architecture), tag, ({ annotations }) => [annotations?.[TAG] ?? ''])
  return await followIndexes(await read(blobOf(chosen)), read, architecture)
}

/** @param json - a manifest, or an index of those for several platforms */
export async function followIndexes(json: unknown, read: ReadJson, architecture: string): Promise<ImageFiles> {
  let next = json
  for (let depth = 0; depth < INDEXES_MAX; depth++) {
    const manifest = ociManifest.safeParse(next).data
    if (manifest !== undefined) return { config: blobOf(manifest.config), layers: manifest.layers.map(blobOf) }
    const fitting = forPlatform(readIndex(next).manifests, architecture)
    // The lowest variant, such as amd64 before amd64/v3, runs on every node.
    const [first] = fitting.toSorted((one, other) => variantOf(one).localeCompare(variantOf(other)))
    next = first === undefined ? null : await read(blobOf(first))
  }
  throw new Error('the index of the image has too many levels')
}

const variantOf = ({ platform }: Descriptor): string => platform?.variant ?? ''
const blobOf = ({ digest }: Descriptor): string => `blobs/${digest.replace(':', '/')}`

function readIndex(json: unknown): z.output<typeof ociIndex> {
  const index = ociIndex.safeParse(json).data
  if (index === undefined)
    throw new Error('the image manifest is missing, or is in neither OCI nor Docker schema 2 format')
  return index
}

/** @throws when no manifest is for this platform */
function forPlatform(manifests: readonly Descriptor[], architecture: string): readonly Descriptor[] {
  const wanted = goArchitecture(architecture)
  const fitting = manifests.filter(
    ({ platform }) => (platform?.architecture || wanted) === wanted && (platform?.os || 'linux') === 'linux'
  )
  if (fitting.length > 0) return fitting
  const found = manifests.map(({ platform }) => `${platform?.os}/${platform?.architecture}`)
  throw unmetInput('architecture', `there are 0 images for ${wanted} and Linux; found: ${listOf(found)}`)
}

function chooseByTag<Item>(items: readonly Item[], tag: string, tagsOf: (item: Item) => readonly string[]): Item {
  const [item, other] = items.filter(
    one => tag === '' || tagsOf(one).some(name => name === tag || name.endsWith(`:${tag}`) || name.endsWith(`/${tag}`))
  )
  if (item !== undefined && other === undefined) return item
  const found = item === undefined ? 'no image' : 'several images'
  throw new Error(
    `it has ${found}${tag === '' ? '' : ` with the tag ${tag}`}; ` +
      `choose one with --tag: ${listOf(items.flatMap(tagsOf))}`
  )
}

const listOf = (names: readonly string[]): string => [...new Set(names)].join(', ').slice(0, 300) || 'none'
