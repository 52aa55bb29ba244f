/** Writes images into a directory, as `skopeo` and `umoci` read them. */
import { createHash, randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { goArchitecture } from '@hivemind/contracts'
import { tarArchive } from './tar-archive.ts'

export const MB = 1_000_000
/** Size of the part of an image that stays. */
export const BASE_BYTES = Number(process.env['HIVEMIND_TEST_IMAGE_MB'] ?? 6) * MB

export const digestOf = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`
/** A layer that cannot be compressed. */
export const randomLayer = (name: string, bytes: number): Buffer =>
  tarArchive([{ type: 'file', name, text: randomBytes(bytes) }])

interface Descriptor {
  readonly mediaType: string
  readonly digest: string
  readonly size: number
}

export class OciLayout {
  readonly path: string
  readonly #tags: object[] = []

  constructor(path: string) {
    this.path = path
    mkdirSync(join(path, 'blobs/sha256'), { recursive: true })
    writeFileSync(join(path, 'oci-layout'), '{"imageLayoutVersion":"1.0.0"}')
  }

  image(layers: readonly Buffer[], config: object = {}, architecture = goArchitecture(process.arch)): Descriptor {
    const platform = { os: 'linux', architecture }
    const rootfs = { type: 'layers', diff_ids: layers.map(digestOf) }
    const manifest = this.#json('manifest', {
      config: this.#blob('config.v1+json', Buffer.from(JSON.stringify({ ...platform, config, rootfs }))),
      layers: layers.map(layer => this.#blob('layer.v1.tar+gzip', gzipSync(layer, { level: 1 })))
    })
    return { ...manifest, ...{ platform } }
  }

  index(manifests: readonly Descriptor[]): Descriptor {
    return this.#json('index', { manifests })
  }

  tag(tag: string, descriptor: Descriptor): Descriptor {
    this.#tags.push({ ...descriptor, annotations: { 'org.opencontainers.image.ref.name': tag } })
    writeFileSync(join(this.path, 'index.json'), JSON.stringify({ schemaVersion: 2, manifests: this.#tags }))
    return descriptor
  }

  #json(kind: string, fields: object): Descriptor {
    const mediaType = `application/vnd.oci.image.${kind}.v1+json`
    return this.#blob(`${kind}.v1+json`, Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields })))
  }

  #blob(type: string, bytes: Buffer): Descriptor {
    const digest = digestOf(bytes)
    writeFileSync(join(this.path, 'blobs', digest.replace(':', '/')), bytes)
    return { mediaType: `application/vnd.oci.image.${type}`, digest, size: bytes.length }
  }
}
