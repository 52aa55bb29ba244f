/**
 * The role `hivemind-deployer`: rolls out applications, and keeps their replicas running. See
 * docs/how-to/applications.md.
 */
import { BACKUP_RECORD, DEPLOYER, GUEST_KINDS, JOBS, REPLICA_SECRET_FIELD, ROUTE_GROUPS } from '@hivemind/contracts'
import { defineRole } from '@hivemind/role'
import * as z from 'zod'
import { jobAsks, jobCommands } from './commands/jobs.ts'
import { logsAsk } from './commands/logs.ts'
import { orderAsks } from './commands/orders.ts'
import { programAsks, programCommands } from './commands/programs.ts'
import { queryAsks, queryCommands } from './commands/queries.ts'
import { KINDS, logOutline } from './kinds.ts'
import { OrderDesk } from './releases/desk.ts'
import { READ_KINDS, READ_TOPICS, Rollouts, WRITTEN_KINDS } from './rollout/index.ts'
import { trackState } from './view.ts'

/** With descriptions of their fields, for the reference. */
export const kinds = KINDS
const names = KINDS.map(({ name }) => name)

/** Tests give it a desk with their own clock. */
export const deployerRole = (desk: OrderDesk, rollouts = new Rollouts()) => defineRole({
  name: DEPLOYER,
  version: '1.0.0',
  about: 'Rolls out applications, and keeps their replicas running.',
  holders: 'one',
  degraded: 'stop',
  performs: [JOBS],
  watches: {
    members: true, resources: [...names, ...READ_KINDS, GUEST_KINDS.image, BACKUP_RECORD.name], feeds: READ_TOPICS
  },
  proposes: { resources: [...names, ...WRITTEN_KINDS, GUEST_KINDS.image] },
  // It writes guests with its own rights, so its asks decide what a caller may, and nothing leads around them.
  protects: { privileged: names, admin: names, secrets: [REPLICA_SECRET_FIELD] },
  secrets: [`${DEPLOYER}.*`],
  kinds: Object.fromEntries(KINDS.map(kind => [kind.name, logOutline(kind)])),
  config: z.object({}),
  track: trackState,
  reconcile: async (_, context) => await rollouts.reconcile(context),
  release: () => rollouts.pause(),
  problems: () => rollouts.problems,
  every: {
    prune: { ms: 5_000, run: async context => await desk.prune(context) },
    expire: { ms: 5_000, run: async context => await desk.expire(context) }
  },
  sleep: {
    until: ({ view }) => rollouts.isSettled ? desk.idleUntil(view) : 0,
    ignores: { [ROUTE_GROUPS.name]: ['groups'] } // Only a rollout looks at the counts of requests.
  },
  asks: { ...orderAsks(desk), ...jobAsks(desk), ...queryAsks, ...programAsks, 'app-logs': logsAsk },
  commands: { ...queryCommands, ...programCommands, ...jobCommands }
})

export const role = deployerRole(new OrderDesk(Date.now))

/** For the catalogue: what is wanted in vain while no node holds this role. */
export const monitoring = { serves: [{ kind: 'hivemind-app', noun: 'application', list: 'app list' }] }
