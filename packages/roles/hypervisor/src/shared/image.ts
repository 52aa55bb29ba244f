/** The resource kind `image`: the name and hash of a file from which the first disk of a guest is made. Pure. */
import { hash } from 'node:crypto'
import { appOfImage, architectureName, GUEST_KINDS } from '@hivemind/contracts'
import { coversApp, isGranted, type ResourceRow, type TokenScope } from '@hivemind/role'
import * as z from 'zod'

export const IMAGE_KIND = GUEST_KINDS.image

/** Docker allows about 125. */
export const LAYERS_MAX = 200
/** Limits for the `VOLUME` paths of an image that are stored in the log. */
export const VOLUME = { count: 16, characters: 255 } as const

/** A prefix of a layer's hash, long enough to find the nodes that probably have the layer. */
export const layerId = (sha256: string): string => sha256.slice(0, 12)

export const imageFields = {
  sha256: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .describe('SHA-256 of its file.'),
  bytes: z.int().min(1).describe('File size, including layers.'),
  format: z.enum(['qcow2', 'raw', 'rootfs', 'kernel']).describe('`rootfs` is an archive of files for containers.'),
  sizeMiB: z.int().min(0).default(0).describe('Size of a disk created from the image.'),
  parameters: z.string().max(1_024).default('').describe('Kernel parameters, for the `kernel` format.'),
  layers: z
    .array(z.string().max(64))
    .max(LAYERS_MAX)
    .optional()
    .describe('SHA-256 prefix of each layer, if layers are stored separately from the image file.'),
  volumes: z
    .array(z.string().max(VOLUME.characters))
    .max(VOLUME.count)
    .optional()
    .describe('Data directories declared by the image.'),
  architecture: architectureName
    .optional()
    .catch(undefined)
    .describe('CPU architecture that its containers need. If absent, they can run on any node.'),
  source: z
    .string()
    .max(512)
    .optional()
    .describe('Where the image was pulled from, with its digest, or the fingerprint of its build.')
} as const
const fields = z.object(imageFields)

export interface Image extends z.output<typeof fields> {
  readonly id: string
  readonly name: string
}

export const IMAGE = { name: IMAGE_KIND, schema: fields }

/** The JSON Schema that the log enforces. */
export const imageSchema = {
  type: 'object',
  required: ['sha256', 'bytes', 'format'],
  properties: {
    sha256: { type: 'string', minLength: 64, maxLength: 64 },
    bytes: { type: 'integer', minimum: 1 },
    format: { type: 'string', enum: ['qcow2', 'raw', 'rootfs', 'kernel'] },
    sizeMiB: { type: 'integer', minimum: 0 },
    parameters: { type: 'string', maxLength: 1_024 },
    layers: { type: 'array', maxItems: LAYERS_MAX, items: { type: 'string', maxLength: 64 } },
    volumes: { type: 'array', maxItems: VOLUME.count, items: { type: 'string', maxLength: VOLUME.characters } },
    source: { type: 'string', maxLength: 512 }
  }
}

/** @returns the image, or the reason why the resource is invalid */
export function readImage({ id, name, definition }: Pick<ResourceRow, 'id' | 'name' | 'definition'>): Image | string {
  const read = fields.safeParse(definition)
  return read.success ? { ...read.data, id, name } : (read.error.issues[0]?.message ?? 'invalid')
}

/** Whether a deployer may see and use an image. @param scope - undefined for a caller who is not limited by one */
export function coversImage(scope: TokenScope | undefined, { name }: Pick<Image, 'name'>): boolean {
  const app = appOfImage(name)
  return app === undefined ? isGranted(scope, 'images') : coversApp(scope, app)
}

/**
 * The proof that a caller with this scope has uploaded or pulled an image, which the receiving hypervisor reports. A
 * hash is no secret, so without the receipt a deployer could register another application's image under its own name.
 */
export const receiptOf = (scope: TokenScope | undefined, { sha256, bytes }: Pick<Image, 'sha256' | 'bytes'>): string =>
  hash('sha256', JSON.stringify([scope?.apps, sha256, bytes]), 'base64url').slice(0, 22)
