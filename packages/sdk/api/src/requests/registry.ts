/** Resources, their kinds and unique keys. These schemas limit sizes; packages/core/control validates the rest. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { API_LIMITS } from '../limits.ts'
import { dryRun, label, named, reason, tags } from '../schemas/primitive.ts'

/** Name, KIND/NAME or ID of a resource. */
export const resourceRef = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,127}(\/[A-Za-z0-9][A-Za-z0-9._-]{0,126})?$/)

const kind = named(NAMES.word)
const name = named(NAMES.resource)
export const key = named(NAMES.key)
const holder = z.string().regex(/^[\x21-\x7e]{1,128}$/)

export { tags }
export const definition = z.record(z.string(), z.json())
const keys = z.array(key).max(LIMITS.resourceKeysMax)
/** The parent of a resource: a member or another resource. Empty for none. */
const parent = z.union([resourceRef, z.literal('')])

export const resourceQuery = z.strictObject({
  kind: kind.optional(),
  selector: z.string().max(2_048).optional().meta({ description: 'Filter by tags: `zone=ams,!retired`.' }),
  inherited: z.enum(['true', 'false']).default('false').meta({
    description: 'Whether resources inherit the tags of their parents.'
  }),
  parent: resourceRef.optional()
})
export const resourceBody = z.strictObject({
  id: label.max(64).optional(),
  kind,
  name,
  definition: definition.default({}),
  tags: tags.default({}),
  parent: parent.default(''),
  keys: keys.default([]),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})
export const resourceChange = z.strictObject({
  version: z
    .int()
    .min(1)
    .optional()
    .meta({ description: 'Expected current version. The default is any version.' }),
  name: name.optional(),
  definition: definition.optional(),
  tags: tags.optional(),
  parent: parent.optional(),
  keys: keys.optional(),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})
export const resourceRemoveQuery = z.strictObject({
  version: z.coerce.number<number>().int().min(1).optional(), reason: reason.optional()
})

export const resourceBatchBody = z.strictObject({
  resources: z.array(z.strictObject({ kind, name, definition })).min(1).max(API_LIMITS.batchEventsMax),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})

export const schema = z.record(z.string(), z.json())
export const kindParams = z.strictObject({ name: kind })
export const kindBody = z.strictObject({
  name: kind,
  schema,
  revision: z.int().min(0).optional().meta({
    description: 'Expected current revision, 0 if there is no schema yet. The default is any revision.'
  }),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})
export const kindRemoveQuery = z.strictObject({ reason: reason.optional() })

export const keyQuery = z.strictObject({
  family: named(NAMES.family).optional()
    .meta({ description: 'Filter by family, the part before the dash: `ip`.' }),
  holder: z.string().max(256).optional(),
  selector: z.string().max(2_048).optional().meta({ description: 'Filter by tags of the resource that holds the key.' })
})
export const keyBody = z.strictObject({ key, holder, reason: reason.optional() })
export const keyReleaseQuery = z.strictObject({ holder, reason: reason.optional() })
