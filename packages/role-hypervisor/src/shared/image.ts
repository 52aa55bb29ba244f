/** The resource kind `image`: what the first disk of a guest begins with, by its hash. Pure. */
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'

export const IMAGE_KIND = 'image'

export const imageFields = {
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
  bytes: z.int().min(1),
  format: z.enum(['qcow2', 'raw', 'rootfs', 'kernel']),
  /** Size of the disk that it becomes. */
  sizeMiB: z.int().min(0).default(0),
  /** Kernel parameters, for the format `kernel`. */
  parameters: z.string().max(1_024).default('')
} as const
const fields = z.object(imageFields)

export interface Image extends z.output<typeof fields> { readonly id: string, readonly name: string }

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
