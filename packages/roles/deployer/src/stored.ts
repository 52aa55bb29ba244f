/**
 * Reads the revisions and manifests that earlier releases have stored. Pure.
 *
 * A capability appears in the view once a role that performs it is enabled and `hivemind upgrade finish` has run. Until
 * then the log has the manifests of an earlier release, of any age if all nodes were upgraded at once. Nothing is
 * written that this release would misread.
 */

import {
  APPARMOR,
  formerlyRefused,
  HYPERVISOR_OFFERS,
  isPrivateList,
  JOBS,
  KEPT_WRITES,
  LONG_ARGUMENTS,
  longArgumentProblem,
  MEASURED_MEMORY,
  mountOptionsProblem,
  newResourceOptions,
  PRESENT_MEMORY,
  PRIVATE_PROGRAMS,
  PROTECTED_VOLUMES,
  type PrivatePart,
  programReferences,
  RELEASE_SNAPSHOT_SUPPORT,
  REPLICAS_FEATURE,
  type ReleaseTemplates,
  ROUTE_ACCESS,
  RULE_OWNERS,
  RUNTIME_OPTIONS,
  readFacts,
  type ServiceSpec,
  SHARED_DISKS,
  STORED_VARIABLES,
  TRANSIENT_MEMORY,
  usesVariables,
  withoutAppArmor,
  withoutPrograms,
  withoutUpdateOrder
} from '@hivemind/contracts'
import { HOST_PATH_HOMES } from './kinds.ts'
import type { NamedSpec } from './state/applications.ts'
import type { View } from './view.ts'

const capability =
  (name: string) =>
  ({ capabilities }: Pick<View, 'capabilities'>): boolean =>
    capabilities?.includes(name) === true

/** Release 0.1.2 knows neither `spec.runtime`, nor previews and deployer tokens. */
export const supportsRuntimeOptions = capability(RUNTIME_OPTIONS)

/** A balancer of release 0.1.2 would leave out a route that has the field `hold`. */
export const supportsHolds = capability(RUNTIME_OPTIONS)

/** Release 0.1.2 knows no backups, standbys and restores of volumes. */
export const supportsProtectedVolumes = capability(PROTECTED_VOLUMES)

/** Release 0.1.2 knows no schedules, timeouts and runs. */
export const supportsJobs = capability(JOBS)

/**
 * Whether a spec has the form of release 0.1.2. Its replicas keep the behaviour of that release: they have fixed
 * limits, their volumes do not grow, and they are neither healed nor spread.
 */
export const isLegacySpec = ({ runtime }: ServiceSpec): boolean => runtime === undefined

/**
 * The runtime options in which two specs can be compared. A spec of release 0.1.2 does not tell whether its file had
 * the keys that this release ignored, so only the keys that it refused count as a change. The same holds for
 * release 0.1.3 and `apparmor:unconfined`.
 */
export function comparableRuntimes(known: ServiceSpec, wanted: ServiceSpec) {
  const before = known.runtime
  const after = (known.appArmor ? wanted : withoutAppArmor(wanted)).runtime
  const comparable = (one: ServiceSpec['runtime']) => ({ ...formerlyRefused(one), noAppArmor: one?.noAppArmor })
  return before === undefined || after === undefined
    ? ([comparable(before), comparable(after)] as const)
    : ([before, after] as const)
}

/**
 * The services of a file, as new revisions have them. Only an admin may turn the AppArmor profile off. Release 0.1.3
 * let everybody say `apparmor:unconfined`, without effect, so for others that option is ignored and not refused.
 */
export function withAppArmor<Wanted extends NamedSpec>(
  filed: readonly Wanted[],
  present: readonly NamedSpec[],
  isAdmin: boolean,
  view: View
): { readonly services: readonly Wanted[]; readonly warnings: readonly string[] } {
  if (!capability(APPARMOR)(view))
    return { services: filed.map(one => ({ ...one, spec: withoutAppArmor(one.spec) })), warnings: [] }
  const isOff = ({ spec }: NamedSpec): boolean => spec.runtime?.noAppArmor === true
  const ignored = isAdmin || present.some(isOff) ? [] : filed.filter(isOff)
  return {
    services: filed.map(one => ({
      ...one,
      spec: { ...(ignored.includes(one) ? withoutAppArmor(one.spec) : one.spec), appArmor: true }
    })),
    warnings: ignored.map(
      ({ name }) =>
        `service ${name}: apparmor:unconfined is ignored unless an admin applies the file, so the AppArmor profile ` +
        "applies after the service's next change"
    )
  }
}

/** Hypervisors of release 0.1.1 run no replicas. Networks created for them would be unencrypted, and stay so. */
export function upgradeProblems({ feeds }: View): readonly string[] {
  const offers = [...readFacts(HYPERVISOR_OFFERS, feeds).values()]
  return offers.length === 0 || offers.some(({ facts }) => facts.node.features.includes(REPLICAS_FEATURE))
    ? []
    : ['no hypervisor can run replicas yet; after an upgrade, run: hivemind upgrade finish']
}

/** Hypervisors of release 0.1.2 do not know the newer options of a service. */
export const runtimeProblem = (spec: ServiceSpec, view: View): string | null =>
  (isLegacySpec(spec) && newResourceOptions(spec).length === 0) || supportsRuntimeOptions(view)
    ? null
    : 'no hypervisor supports its options yet; enable that role, or after an upgrade run: hivemind upgrade finish'

/** @throws while nodes of release 0.1.2, which knows no runs, may read the log */
export function expectRunSupport(view: View): void {
  if (!supportsJobs(view) || !supportsRuntimeOptions(view))
    throw new Error('release 0.1.2 does not support runs; upgrade all nodes, and run: hivemind upgrade finish')
}

/** Why services cannot have a schedule or a timeout yet; null if they can, or have none. */
export const jobOptionsProblem = (specs: readonly ServiceSpec[], view: View): string | null =>
  specs.some(spec => (spec.schedule ?? spec.timeoutSeconds) !== undefined) && !supportsJobs(view)
    ? 'release 0.1.2 does not support schedules or timeouts; upgrade all nodes, and run: hivemind upgrade finish'
    : null

/** Release 0.1.3 knows no snapshots before releases. */
export const ordersSnapshots = capability(RELEASE_SNAPSHOT_SUPPORT.orders)

/** Why a snapshot could not become a backup; null if it can. */
export function snapshotsProblem(view: View): string | null {
  if (!capability(RELEASE_SNAPSHOT_SUPPORT.takes)(view)) return 'hypervisors take none before hivemind upgrade finish'
  return capability(RELEASE_SNAPSHOT_SUPPORT.uploads)(view) ? null : 'backups are not enabled'
}

/** The plan has to say this, because until then the log cannot record that a snapshot was skipped. */
export const snapshotNotes = (backups: object, view: View): string[] =>
  Object.keys(backups).length === 0 || ordersSnapshots(view)
    ? []
    : ['volumes get no snapshot before a release until you run: hivemind upgrade finish']

export const NO_STORED_VARIABLES =
  'release 0.1.3 does not support stored variables; upgrade all nodes, and run: hivemind upgrade finish'

/** A deployer of release 0.1.3 would not fill them in, and would never remove the secret of a release's templates. */
export const supportsVariables = capability(STORED_VARIABLES)

/** A hypervisor that went back to release 0.1.3 would neither find the files on a shared disk, nor ever delete it. */
export const supportsSharedDisks = capability(SHARED_DISKS)

/** Release 0.1.5 measures no replica, and counts each without a limit as its estimate. */
export const supportsMeasuredMemory = capability(MEASURED_MEMORY)

/** Release 0.1.6 counts replicas by their peaks, and knows no `stop-first`. */
export const supportsPresentMemory = capability(PRESENT_MEMORY)

/** Release 0.1.7 reserves the limit of a run or a test copy, and would ignore the limit of one that shares memory. */
export const supportsTransientMemory = capability(TRANSIENT_MEMORY)

export const expectedMemoryField = (mib: number | undefined, view: View) =>
  supportsPresentMemory(view) ? { expectedMiB: mib } : { inheritedMiB: mib }

export const withKnownUpdateOrder = <Wanted extends NamedSpec>(service: Wanted, view: View): Wanted =>
  supportsPresentMemory(view) ? service : { ...service, spec: withoutUpdateOrder(service.spec) }

/** Release 0.1.7 can read neither the revision nor the replicas of a service with a long argument. */
export const argumentsProblem = ({ container }: ServiceSpec, view: View): string | null =>
  capability(LONG_ARGUMENTS)(view) ? null : longArgumentProblem(container)

/** Release 0.1.8 keeps only what a service writes to its volumes. */
export const supportsKeptWrites = capability(KEPT_WRITES)

/** Nor does it record the nodes of host paths. Until then, the replicas themselves tell where the data is. */
export const recordsHomes = capability(HOST_PATH_HOMES)

/** Nor can it read a revision whose mounts have `x-hivemind` keys. */
export const mountKeysProblem = (spec: ServiceSpec, view: View): string | null =>
  supportsKeptWrites(view) ? null : mountOptionsProblem(spec)

/** Nor a private part that has programs. */
export const privateProgramsProblem = ({ programs }: PrivatePart, view: View): string | null =>
  programs === undefined || capability(PRIVATE_PROGRAMS)(view)
    ? null
    : 'release 0.1.8 cannot store a command as a secret; upgrade all nodes, and run: hivemind upgrade finish'

/**
 * Release 0.1.8 recorded no templates of programs. Theirs count as a change only if they use a stored variable, so
 * that applying an unchanged file after the upgrade changes nothing.
 */
export function comparableTemplates(
  templates: ReleaseTemplates,
  present: ReleaseTemplates,
  stored: ReadonlySet<string>
): ReleaseTemplates {
  const references = Object.values(templates).flatMap(one =>
    Object.values(one.programs ?? {}).flatMap(programReferences)
  )
  if (Object.values(present).some(one => one.programs) || references.some(({ name }) => stored.has(name)))
    return templates
  return Object.fromEntries(
    Object.entries(templates)
      .map(([service, own]) => [service, withoutPrograms(own), own] as const)
      .flatMap(([service, former, own]) => (own.programs && !usesVariables(former) ? [] : [[service, former]]))
  )
}

/** Release 0.1.4 has no records of access rules, and cannot read a revision whose routes have `auth`. */
export const supportsRouteAccess = capability(ROUTE_ACCESS)

/** Nor does it know these keys of a route. */
export const routeKeysProblem = ({ routes }: ServiceSpec, view: View): string | null =>
  supportsRouteAccess(view) || routes.every(({ redirect, settings }) => (redirect ?? settings?.compress) === undefined)
    ? null
    : 'release 0.1.4 supports neither redirect nor compress; upgrade all nodes, and run: hivemind upgrade finish'

/** A deployer of release 0.1.5 would not keep the owners of access rules up to date. */
export const supportsRuleOwners = capability(RULE_OWNERS)

/** Release 0.1.5 takes the private networks in their usual order for `public: false`, and keeps them in any other. */
export const asLastingList = (allow: readonly string[], view: View): readonly string[] =>
  supportsRuleOwners(view) || !isPrivateList(allow) ? allow : allow.toSorted()

/** A deployer of release 0.1.4 would start stopped services. Stops came with the same release as access rules. */
export const stopRefusals = (view: View): string[] =>
  supportsRouteAccess(view)
    ? []
    : ['release 0.1.4 cannot keep a service stopped; upgrade all nodes, and run: hivemind upgrade finish']
