/**
 * The role `hivemind-backup`: orders backups on their schedules, records them, and prunes. See docs/how-to/backups.md.
 */
import {
  BACKUP_JOB,
  BACKUP_RECORD,
  BACKUP_REPOSITORY,
  BACKUP_ROLE,
  DEFAULT_BACKUPS,
  type DeclaredImpact,
  logSchemas,
  NEEDED_SPACE,
  READ_BACK,
  RELEASE_SNAPSHOT_SUPPORT,
  REPLICA_SECRET_FIELD,
  ROTATED_FOLDERS,
  SAVED_HOST_NAMES
} from '@hivemind/contracts'
import { defineRole, steadyNow } from '@hivemind/role'
import { asksOf } from './commands.ts'
import { config } from './config.ts'
import { backupLosses } from './health/losses.ts'
import { Holder } from './holder.ts'
import { backupMetrics, noLongerEnabled, notEnabled, problemsOf } from './monitoring/problems.ts'
import { resticStore } from './store.ts'
import { CLUSTER, READ_KINDS, READ_TOPICS, selectView } from './view.ts'

/** The reference manual describes the fields of these kinds. */
export const kinds = [BACKUP_JOB, BACKUP_RECORD, BACKUP_REPOSITORY]
const names = kinds.map(({ name }) => name)

const holder = new Holder(resticStore(process.cwd()), steadyNow)

export const role = defineRole({
  name: BACKUP_ROLE,
  version: '1.0.0',
  about: 'Backs up volumes, virtual machines, images and the cluster to restic repositories.',
  holders: 'one',
  degraded: 'stop',
  stallMs: 600_000,
  performs: [
    READ_BACK,
    RELEASE_SNAPSHOT_SUPPORT.uploads,
    SAVED_HOST_NAMES,
    NEEDED_SPACE,
    DEFAULT_BACKUPS,
    ROTATED_FOLDERS
  ],
  watches: { members: true, resources: [...names, ...READ_KINDS], feeds: READ_TOPICS },
  proposes: { resources: names },
  // A job gives its node a password, and a record decides what a restore brings back.
  protects: { privileged: names, admin: names, secrets: [`${BACKUP_JOB.name}.secret`, REPLICA_SECRET_FIELD] },
  secrets: [`${BACKUP_ROLE}.*`],
  kinds: logSchemas(...kinds),
  systemPackages: { restic: 'restic' },
  config,
  select: selectView,
  losses: (change, view, config): readonly DeclaredImpact[] => backupLosses(change, view, config),
  reconcile: async (_view, context) => await holder.advance(context),
  every: { steps: { ms: 1_000, run: async context => await holder.advance(context) } },
  release: async () => await holder.interrupt(),
  problems: () => problemsOf(holder),
  metrics: () => backupMetrics(holder),
  asks: asksOf(holder)
})

/** For the catalogue: nobody but an admin may hide that backups fail, or that nothing carries out a schedule. */
export const monitoring = {
  adminOnly: true,
  serves: [
    { kind: 'vm', having: 'backup', noun: 'backup schedule', list: 'volume list', problem: notEnabled() },
    {
      kind: BACKUP_REPOSITORY.name,
      where: { subject: CLUSTER },
      noun: 'cluster',
      list: 'backup list',
      problem: noLongerEnabled()
    }
  ]
}

export { problemTypes } from './monitoring/problem-types.ts'
