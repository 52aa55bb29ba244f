/**
 * The role `hivemind-notifier`: tells people about problems that last, and about their end. See
 * docs/how-to/monitoring.md.
 */
import { logSchemas } from '@hivemind/contracts'
import { defineRole } from '@hivemind/role'
import { asks, commands } from './commands.ts'
import { config, HEARTBEAT_SECRET, SECRETS } from './config.ts'
import { NotifierHolder } from './holder.ts'
import { NOTICE, selectView } from './view.ts'

/** Tests pass a holder that has their own clock. */
export const notifierRole = (holder: NotifierHolder) =>
  defineRole({
    name: 'hivemind-notifier',
    version: '1.0.0',
    about: 'Sends a notice by mail or web hook when a problem lasts, and when it has ended.',
    holders: 'one',
    degraded: 'continue', // A lost quorum is the problem that matters most.
    stallMs: 120_000,
    watches: { members: true, resources: [NOTICE.name] },
    proposes: { resources: [NOTICE.name] },
    protects: { privileged: [NOTICE.name] }, // It reads the URLs, and could hide that something is wrong.
    secrets: [...Object.values(SECRETS), HEARTBEAT_SECRET],
    kinds: logSchemas(NOTICE),
    config,
    select: selectView,
    reconcile: (_view, context) => holder.reconcile(context),
    every: {
      notices: { ms: 5_000, run: async context => await holder.run(context) },
      heartbeat: { ms: 5_000, run: async context => await holder.beat(context) }
    },
    problems: () => holder.problems(),
    asks,
    commands
  })

export const role = notifierRole(new NotifierHolder())

export { problemTypes } from './problem-types.ts'
