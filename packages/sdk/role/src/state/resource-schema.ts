/** The schema of a resource as a role gets it, from its agent or in a query. */
import * as z from 'zod'

const id = z.string().min(1).max(256)

export const resource = z.object({
  id,
  kind: id,
  name: id,
  definition: z.record(z.string(), z.unknown()),
  tags: z.record(z.string(), z.string()),
  parent: z.string().max(256),
  keys: z.array(z.string()),
  version: z.int().min(1),
  createdIndex: z.int().min(0).optional(),
  changedIndex: z.int().min(0).optional()
})
