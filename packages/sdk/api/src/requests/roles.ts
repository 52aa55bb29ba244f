/** Roles. */
import { NAMES } from '@hivemind/base'
import * as z from 'zod'
import { dryRun, named, reason } from '../schemas/primitive.ts'

export const roleName = named(NAMES.role)
export const settings = z.record(z.string(), z.json())

export const source = z.object({
  type: z.enum(['path', 'package', 'archive']).meta({
    description: 'An archive is sent to the agent first, and distributed to the nodes that need it.'
  }),
  at: z.string().min(1).max(1_024).meta({ description: 'The path, the package, or the SHA-256 of the archive.' }),
  packedFrom: z.string().max(1_024).optional().meta({ description: 'The directory that the archive was packed from.' })
})
export const roleBody = z.strictObject({
  source,
  members: z
    .array(z.string().min(1).max(128))
    .max(1_000)
    .default([])
    .meta({ description: 'Names or IDs of members that may run it; empty for all.' }),
  selector: z.string().max(1_024).default('').meta({
    description: 'Use members with these tags, also those that join or get them later. With `members`, use those of ' +
      'them that have the tags now.'
  }),
  config: settings.default({}),
  user: named(NAMES.account).optional().meta({
    description: 'Account to run as. The default is the account of the agent.'
  }),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})
export const roleUpdateBody = z.strictObject({
  source: roleBody.shape.source.optional().meta({
    description: 'Location of the new version. The default is the current one.'
  }),
  config: settings.optional().meta({ description: 'New settings. The default is the current ones.' }),
  nodes: roleBody.pick({ members: true, selector: true }).optional().meta({
    description: 'Other members for the role as it is, at once. Not together with `source` or `config`.'
  }),
  dryRun: dryRun.optional(),
  reason: reason.optional()
})
export const roleDecideBody = z.strictObject({
  go: z.boolean().meta({ description: 'true to continue the update, false to return to the previous version.' }),
  reason: reason.optional()
})
export const roleQuery = z.strictObject({
  member: z.string().min(1).max(128).optional().meta({ description: 'Disable it on this member only.' }),
  reason: reason.optional()
})

export const codeParams = z.strictObject({ sha256: z.string().regex(/^[0-9a-f]{64}$/) })
export const codeBody = z.strictObject({
  bytes: z.int().min(1).meta({ description: 'Size of the whole archive.' }),
  from: z.int().min(0).meta({ description: 'Where this part begins.' }),
  data: z.string().meta({ description: 'The part, in Base64; empty to ask how much has been received.' })
})
export const codeShareBody = z.strictObject({
  waitMs: z.int().min(0).max(60_000).default(1_000).meta({ description: 'Longest time to wait for a majority.' })
})

export const askParams = z.strictObject({ name: roleName, ask: named(NAMES.role) })
const on = z.string().min(1).max(128).optional().meta({
  description: 'Name or ID of the holder to ask, or `all`. By default this member answers if it holds the role, ' +
    'otherwise a holder that can be reached.'
})
export const askBody = z.strictObject({
  input: z.json().default({}), on, reason: reason.optional(), dryRun: dryRun.optional()
})
export const askQuery = z.strictObject({
  input: z.string().max(8_192).default('{}').meta({ description: 'Input as JSON.' }), on
})
export const onQuery = z.strictObject({
  on: z.string().min(1).max(128).optional().meta({ description: 'Name or ID of a member. The default is all holders.' })
})
export const commandQuery = z.strictObject({
  role: roleName.optional().meta({ description: 'Only the commands of this role.' })
})
