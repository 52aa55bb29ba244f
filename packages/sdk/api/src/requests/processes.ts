/** Processes. */
import { LIMITS, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { named, reason } from '../schemas/primitive.ts'
import { roleName } from './roles.ts'

export const template = named(NAMES.word)
/** Name or ID of a process. */
export const processRef = named(NAMES.reference)
const node = z.string().min(1).max(128).meta({ description: 'Name or ID of a member.' })
const settings = z.record(template, z.string().max(1_024))

export const processQuery = z.strictObject({
  node: node.optional(),
  role: roleName.optional(),
  selector: z.string().max(2_048).optional().meta({
    description: 'Filter by tags of the node, or by node, role and template: `zone=ams,role=pages`.'
  })
})

const source = z.object({ type: z.enum(['path', 'package']), at: z.string().min(1).max(1_024) })
export const processBody = z.strictObject({
  node,
  roles: z.array(z.strictObject({
    role: z.string().min(1).max(1_024).meta({ description: 'Name of a role.' }),
    source: source.optional().meta({ description: 'Location of its code if the role is not enabled yet.' }),
    template: template.optional().meta({ description: 'Template of the role. The default is all templates.' }),
    settings: settings.default({}),
    bare: z.boolean().default(false).meta({
      description: 'Whether a role without templates is allowed; it is only enabled.'
    })
  })).min(1).max(LIMITS.rolesAtOnceMax),
  dryRun: z.boolean().default(false),
  reason: reason.optional()
})

export const wantedBody = z.strictObject({
  wanted: z.enum(['online', 'offline', 'restarted']).meta({
    description: 'The desired state. `restarted` means online, after stopping the current process.'
  }),
  dryRun: z.boolean().default(false), reason: reason.optional()
})

const flag = z.enum(['true', 'false']).default('false')
export const processRemoveQuery = z.strictObject({ force: flag, dryRun: flag, reason: reason.optional() })

export const printedQuery = z.strictObject({ lines: z.coerce.number<number>().int().min(1).max(10_000).default(100) })

export const drainBody = z.strictObject({
  draining: z.boolean().default(true), dryRun: z.boolean().default(false), reason: reason.optional()
})
