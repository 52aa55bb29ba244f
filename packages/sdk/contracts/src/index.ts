/**
 * Names and schemas of the kinds, topics and secrets that more than one package knows. All of them are in the log or on
 * the wire, so they keep their form. Pure.
 */
export {
  claimantOfAsk,
  closedTagIn,
  type DeclaredImpact,
  findNewSecrets,
  findSecrets,
  isSecretName,
  isTokenActor,
  maskSecrets,
  RELEASE_REASONS,
  SharedLimit,
  STORED_SHARE,
  type Stock,
  secretsByPath,
  stockRefusal,
  type Warning,
  type WarningTypes,
  warningFactory,
  warningLine
} from '@hivemind/base'
export * from './address-range.ts'
export * from './applications/application.ts'
export * from './applications/image-users.ts'
export * from './applications/job.ts'
export * from './applications/logs.ts'
export * from './applications/names.ts'
export * from './applications/programs.ts'
export * from './applications/revealed-secrets.ts'
export * from './applications/runtime-options.ts'
export * from './applications/templates.ts'
export * from './deployer.ts'
export * from './fleet/fleet.ts'
export * from './fleet/package.ts'
export * from './fleet/waits.ts'
export * from './guests/addresses.ts'
export * from './guests/admin-only.ts'
export * from './guests/application-network.ts'
export * from './guests/architecture.ts'
export * from './guests/guest-networks.ts'
export * from './guests/guest-programs.ts'
export * from './guests/memory.ts'
export * from './guests/mounts.ts'
export * from './guests/problem-code.ts'
export * from './guests/replacement.ts'
export * from './guests/replica.ts'
export * from './guests/replica-status.ts'
export * from './guests/restore.ts'
export * from './guests/tunnels.ts'
export * from './kind.ts'
export * from './life-cycle/names.ts'
export * from './life-cycle/permissions.ts'
export {
  addedField,
  diskFields,
  diskProperties,
  keepingFields,
  type LifeRecord,
  lifeOf,
  type Membership,
  type PromotionMode,
  type Replaced,
  relationFields,
  type StateFields
} from './life-cycle/record.ts'
export * from './life-cycle/reports.ts'
export * from './life-cycle/state.ts'
export * from './life-cycle/transitions.ts'
export * from './network/address.ts'
export * from './network/certificate.ts'
export * from './network/closed-addresses.ts'
export * from './network/dns-record.ts'
export * from './network/logged-guest.ts'
export * from './network/nat.ts'
export * from './network/ssh-proxy.ts'
export * from './recovery/advice.ts'
export * from './recovery/data-sources.ts'
export * from './recovery/disposal.ts'
export * from './recovery/lineage.ts'
export * from './recovery/written-files.ts'
export * from './retest.ts'
export * from './routes/access.ts'
export * from './routes/claim.ts'
export * from './routes/groups.ts'
export * from './routes/hash-cost.ts'
export * from './routes/history.ts'
export * from './routes/load-test.ts'
export * from './routes/match.ts'
export * from './routes/recording.ts'
export * from './routes/redirect.ts'
export * from './routes/route.ts'
export * from './routes/settings.ts'
export * from './routes/table.ts'
export * from './routes/users.ts'
export * from './shadows/report.ts'
export * from './shadows/shadow.ts'
export * from './storage/backup.ts'
export * from './storage/backup-files.ts'
export * from './storage/disk-space.ts'
export * from './storage/host-names.ts'
export * from './storage/release-snapshot.ts'
export * from './storage/repository.ts'
export * from './storage/salvage.ts'
export * from './storage/space-shortage.ts'
export * from './storage/standby.ts'
export * from './storage/volume-copy.ts'
export * from './stored.ts'
export * from './stored-variables.ts'
export * from './topic.ts'
