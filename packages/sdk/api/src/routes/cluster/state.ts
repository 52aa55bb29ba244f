/** The routes for exporting the applied state, downloading a backup, and resuming work after a restore. */
import * as z from 'zod'
import { one } from '../../schemas/envelope.ts'
import { accept, count, dryRun, reason } from '../../schemas/primitive.ts'
import { LEADER_ERRORS, type Routes } from '../../schemas/route.ts'

/** The applied state in its stored format, which has a version of its own. */
const exportedState = z
  .object({
    chain: z.string().regex(/^[0-9a-f]{64}$/),
    state: z.looseObject({ version: z.literal(1), appliedIndex: count, hash: z.string() })
  })
  .meta({ id: 'ExportedState' })

const resumedWork = z
  .object({
    roles: z.array(z.string()).meta({ description: 'The roles whose schedules were on hold, if they have any.' }),
    consumers: z.array(z.string()).meta({ description: 'As `ROLE/CONSUMER`.' }),
    jobs: z.array(z.string())
  })
  .meta({ id: 'ResumedWork' })

export const routes = {
  'state-export': {
    about: 'Export the applied state, including hashes of join tokens, with the chain hash of its last entry.',
    method: 'GET',
    path: '/v1/state',
    permission: 'admin',
    needsNoVoter: true,
    response: one('State', exportedState),
    errors: LEADER_ERRORS
  },

  'backup-save': {
    about: 'Download a backup of this agent (docs/how-to/backups.md).',
    method: 'GET',
    path: '/v1/backup',
    permission: 'admin',
    needsNoVoter: true,
    response: z.string(),
    stream: { media: 'application/octet-stream', row: z.string(), when: 'always' },
    errors: LEADER_ERRORS
  },

  'backup-resume': {
    about: 'Resume the consumers, schedules and cron jobs that a restore has put on hold.',
    method: 'POST',
    path: '/v1/backup/resume',
    permission: 'admin',
    body: z.strictObject({ dryRun: dryRun.optional(), accept: accept.optional(), reason: reason.optional() }),
    response: one('WorkResumed', resumedWork),
    errors: LEADER_ERRORS
  }
} as const satisfies Routes
