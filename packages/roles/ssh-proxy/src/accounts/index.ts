/**
 * The role `accounts`: one node of the cluster manages the users of the proxies, which only read them. It runs their
 * commands, and compares what they have moved with their quotas. See docs/how-to/ssh-proxy.md.
 *
 * If the voter that holds it crashes, changes wait about five seconds for the role to move.
 */
import { type DeclaredImpact, logSchemas, MACHINE, SSH_SUSPENSION, SSH_USAGE, USER } from '@hivemind/contracts'
import { defineRole, steadyNow } from '@hivemind/role'
import { USAGE } from '../shared/accounting.ts'
import { ALLOWANCES } from '../shared/allowances.ts'
import { KEPT_COUNTS } from '../shared/kept-counts.ts'
import { USERS } from '../shared/user.ts'
import { WITHDRAWN } from '../shared/withdrawals.ts'
import { OWN_PERIODS, SUSPENSION_EVENTS, USAGE_EVENTS } from '../stored.ts'
import { userAsks, userCommands } from './commands/users.ts'
import { config } from './config.ts'
import {
  checkAll,
  checkChanged,
  checkReported,
  compactUsage,
  publishKept,
  recordMonths,
  saveUsage
} from './enforcement.ts'
import { lossesOf } from './losses.ts'
import { userMetrics } from './metrics.ts'
import { eventProblems, keyProblems, usageProblems } from './problems.ts'
import { USAGE_KIND } from './usage/usage-log.ts'
import { trackAccounts } from './view.ts'
import { directWriteProblem } from './write-check.ts'

export const role = defineRole({
  name: 'accounts',
  version: '1.0.0',
  about: 'Users of ssh-proxy: their commands, quotas and expiry.',
  holders: 'one',
  stallMs: 300_000,
  performs: [OWN_PERIODS, SUSPENSION_EVENTS, USAGE_EVENTS],
  watches: { members: true, resources: [USER.name, USAGE_KIND, MACHINE.name], feeds: [USAGE, USERS] },
  proposes: { resources: [USER.name, USAGE_KIND] },
  events: [SSH_USAGE, SSH_SUSPENSION],
  publishes: [KEPT_COUNTS],
  broadcasts: [WITHDRAWN, ALLOWANCES],
  protects: { privileged: ['user', 'ssh-usage'] },
  kinds: { ...logSchemas(USER), [USAGE_KIND]: { type: 'object' } },
  config,
  track: trackAccounts,
  checkResource: (row, view, _config, write) => directWriteProblem(row, view, write),
  losses: (change, { usage }): readonly DeclaredImpact[] => lossesOf(change, steadyNow(), usage),
  reconcile: checkChanged,
  every: {
    reported: { ms: 200, run: checkReported },
    kept: { ms: 200, run: publishKept },
    usage: { ms: 5_000, run: checkAll },
    saved: { ms: 5_000, run: saveUsage },
    months: { ms: 5_000, run: recordMonths },
    events: { ms: 200, run: async context => await context.view.events.announce(context) },
    suspensions: { ms: 200, run: async context => await context.view.suspensionEvents.announce(context) },
    compaction: { ms: 60_000, run: compactUsage }
  },
  schedules: {
    noon: {
      cron: '0 12 * * *',
      catchUp: true,
      // `every.usage` repeats this check and reports its errors, so a failure here leaves no work for an admin.
      run: async context => await checkAll(context).catch(error => context.log('warn', `noon check failed: ${error}`))
    }
  },
  problems: ({ view }) => [
    ...usageProblems(view.usage.reportHealth()),
    ...eventProblems(view.events.failure ?? view.suspensionEvents.failure),
    ...keyProblems(view.users)
  ],
  metrics: ({ view }) => userMetrics(view.users, steadyNow()),
  asks: userAsks,
  commands: userCommands
})

/** For the catalogue: users can log in, but their traffic is not added up while no node holds this role. */
export const monitoring = {
  serves: [{ kind: USER.name, noun: 'user', list: 'user list', upkeep: 'watches the usage and quotas of' }]
}

/** For the catalogue: the agents warn a consumer of these events while they are off. */
export const optionalEvents = {
  types: [SSH_USAGE.type, SSH_SUSPENSION.type],
  repeated: SSH_USAGE.type,
  setting: 'usageEvents',
  example: '1h',
  since: '0.1.8',
  capabilities: [USAGE_EVENTS, SUSPENSION_EVENTS]
}

export { problemTypes } from './problem-types.ts'
