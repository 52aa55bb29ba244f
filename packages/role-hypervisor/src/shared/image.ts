/** The resource kind `image`: what the first disk of a guest begins with, by its hash. Pure. */
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'

export const IMAGE_KIND = 'image'

export const imageFields = {
  sha256: z.string().regex(/^[0-9a-f]{64}$/).describe('SHA-256 of its file.'),
  bytes: z.int().min(1).describe('Size of its file.'),
  format: z.enum(['qcow2', 'raw', 'rootfs', 'kernel']).describe('`rootfs` is an archive of files for containers.'),
  sizeMiB: z.int().min(0).default(0).describe('Size of the disk that it becomes.'),
  parameters: z.string().max(1_024).default('').describe('Kernel parameters, for the format `kernel`.')
} as const
const fields = z.object(imageFields)

export interface Image extends z.output<typeof fields> { readonly id: string, readonly name: string }

export const IMAGE = { name: IMAGE_KIND, schema: fields }

/** What the log checks. */
export const imageSchema = {
  type: 'object', required: ['sha256', 'bytes', 'format'],
  properties: {
    sha256: { type: 'string', minLength: 64, maxLength: 64 }, bytes: { type: 'integer', minimum: 1 },
    format: { type: 'string', enum: ['qcow2', 'raw', 'rootfs', 'kernel'] },
    sizeMiB: { type: 'integer', minimum: 0 }, parameters: { type: 'string', maxLength: 1_024 }
  }
}

/** @returns what is wrong with it, if it cannot be used */
export function readImage ({ id, name, definition }: Pick<ResourceRow, 'id' | 'name' | 'definition'>): Image | string {
  const read = fields.safeParse(definition)
  return read.success ? { ...read.data, id, name } : read.error.issues[0]?.message ?? 'invalid'
}
