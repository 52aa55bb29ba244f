/**
 * The role `hivemind-deployer`: rolls out applications, and keeps their replicas running. See
 * docs/how-to/applications.md.
 */

import {
  BACKUP_RECORD,
  BACKUP_REPOSITORY,
  DEPLOYER,
  type DeclaredImpact,
  GUEST_KINDS,
  JOBS,
  PRIVATE_PROGRAMS,
  RELEASE_SNAPSHOT_SUPPORT,
  REPLICA_SECRET_FIELD,
  ROUTE_ACCESS,
  ROUTE_GROUPS,
  RULE_OWNERS,
  STORED_VARIABLES
} from '@hivemind/contracts'
import { defineRole, steadyNow } from '@hivemind/role'
import { settingImpacts } from './backups/reports.ts'
import { jobAsks, jobCommands } from './commands/jobs.ts'
import { orderAsks } from './commands/orders.ts'
import { logsAsk, programAsks, programCommands } from './commands/programs.ts'
import { queryAsks, queryCommands } from './commands/queries.ts'
import { config, initialConfig } from './config.ts'
import { homeLosses } from './host-paths/left-homes.ts'
import { HOST_PATH_HOMES, KINDS, logOutline } from './kinds.ts'
import { OrderQueue } from './orders/queue.ts'
import { UserSecrets } from './orders/user-secrets.ts'
import { TOKEN_KIND } from './releases/scope/tokens.ts'
import { Reconciler } from './rollout/reconciler.ts'
import { READ_KINDS, READ_TOPICS, Snapshot, WRITTEN_KINDS } from './state/snapshot.ts'
import { unattendedApplications } from './unattended.ts'
import { trackState } from './view.ts'
import { warningOf } from './warning-types.ts'

/** The reference manual describes the fields of these kinds. */
export const kinds = KINDS
const names = KINDS.map(({ name }) => name)

/** Tests pass a queue that has their own clock. */
export const deployerRole = (queue: OrderQueue, reconciler = new Reconciler(), users = new UserSecrets()) =>
  defineRole({
    name: DEPLOYER,
    version: '1.0.0',
    about: 'Rolls out applications, and keeps their replicas running.',
    holders: 'one',
    degraded: 'stop',
    stallMs: 300_000,
    performs: [
      JOBS,
      ROUTE_ACCESS,
      RELEASE_SNAPSHOT_SUPPORT.orders,
      STORED_VARIABLES,
      RULE_OWNERS,
      HOST_PATH_HOMES,
      PRIVATE_PROGRAMS
    ],
    watches: {
      members: true,
      feeds: READ_TOPICS,
      resources: [...names, ...READ_KINDS, GUEST_KINDS.image, BACKUP_RECORD.name, BACKUP_REPOSITORY.name, TOKEN_KIND]
    },
    proposes: { resources: [...names, ...WRITTEN_KINDS, GUEST_KINDS.image] },
    // The deployer writes guests with its own rights, so its asks decide what a caller may do. Its kinds are protected
    // so that nobody can bypass those checks by writing a release directly.
    protects: { privileged: names, admin: names, secrets: [REPLICA_SECRET_FIELD] },
    secrets: [`${DEPLOYER}.*`],
    kinds: Object.fromEntries(KINDS.map(kind => [kind.name, logOutline(kind)])),
    config,
    initialConfig,
    track: trackState,
    losses(change, view): readonly DeclaredImpact[] {
      if (change.type === 'settings') return settingImpacts(change.config, new Snapshot(view))
      if (change.type === 'node' && change.tags === null) return homeLosses(change, new Snapshot(view))
      return warningOf('service-stops', unattendedApplications(change, view))
    },
    async reconcile(_, context) {
      await users.write(context)
      await reconciler.reconcile(context)
    },
    release: () => reconciler.pause(),
    problems: () => reconciler.problems,
    every: {
      prune: { ms: 5_000, run: async context => await queue.prune(context) },
      expire: { ms: 5_000, run: async context => await queue.expire(context) }
    },
    sleep: {
      until: ({ view }) => (reconciler.isSettled && users.isSettled ? queue.idleUntil(view) : 0),
      ignores: { [ROUTE_GROUPS.name]: ['groups'] } // Only a rollout looks at the counts of requests.
    },
    asks: { ...orderAsks(queue), ...jobAsks(queue), ...queryAsks, ...programAsks, 'app-logs': logsAsk },
    commands: { ...queryCommands, ...programCommands, ...jobCommands }
  })

export const role = deployerRole(new OrderQueue(steadyNow, () => performance.now()))

/** For the catalogue: applications are reported as unattended while no node holds this role. */
export const monitoring = { serves: [{ kind: 'hivemind-app', noun: 'application', list: 'app list' }] }

export { problemTypes } from './problem-types.ts'
