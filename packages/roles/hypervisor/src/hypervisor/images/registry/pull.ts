/** Pulls an image. Its tag is asked for once: all else is named by digests, and checked against them. */
import { createHash } from 'node:crypto'
import * as z from 'zod'
import type { Imported } from '../import-image.ts'
import { assemble, type LayerTools } from '../layers/assemble.ts'
import { checkPlatform, followIndexes } from '../layers/oci.ts'
import { type RegistryAccess, RegistryClient } from './client.ts'
import { formatReference, type Reference } from './reference.ts'

export interface PullRequest {
  readonly reference: Reference
  readonly access: RegistryAccess
  readonly bytesMax: number
}

const imageConfig = z.object({
  os: z.string(), architecture: z.string(), rootfs: z.object({ diff_ids: z.array(z.string()) })
})

export async function pullImage ({ reference, access, bytesMax }: PullRequest, tools: LayerTools): Promise<Imported> {
  const client = new RegistryClient(reference, access, tools.signal)
  const read = async (kind: string, name: string): Promise<unknown> =>
    checkedJson(await client.read(`${kind}/${digestIn(name)}`), digestIn(name))
  tools.say(`asking ${reference.registry}`)
  const top = await client.read(`manifests/${reference.digest || reference.tag}`)
  const digest = reference.digest || digestOf(top, 'sha256')
  const files = await followIndexes(checkedJson(top, digest), async name => await read('manifests', name), process.arch)
  const config = await read('blobs', files.config)
  if (!imageConfig.safeParse(config).success)
    throw new Error('this is no image for containers, but another thing that registries keep')
  checkPlatform(config, process.arch)
  // The configuration has their hashes.
  const layers = files.layers.map(name => () => client.stream(`blobs/${digestIn(name)}`))
  const { path, facts } = await assemble({ config, layers }, bytesMax, tools)
  return { path, facts: { ...facts, source: formatReference({ ...reference, digest }) } }
}

/** @param name - `blobs/sha256/…` */
const digestIn = (name: string): string => name.split('/').slice(1).join(':')

const digestOf = (bytes: Buffer, algorithm: string): string =>
  `${algorithm}:${createHash(algorithm).update(bytes).digest('hex')}`

function checkedJson (bytes: Buffer, digest: string): unknown {
  if (digestOf(bytes, digest.replace(/:.*/, '')) !== digest)
    throw new Error(`what the registry has sent for ${digest} has another hash`)
  try { return JSON.parse(bytes.toString()) } catch { return null }
}
