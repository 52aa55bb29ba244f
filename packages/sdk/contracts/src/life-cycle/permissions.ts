/**
 * What may happen to a volume, and why not. The disks of a guest follow the same rules. Pure.
 *
 * `BY_STATE` has a row for each state of `state.ts`. Two things are not in a volume's own record, and restrict it
 * further: a restore or promotion that is about to replace it (`BY_STAGE`), and a node that keeps its disk (`IF_KEPT`).
 *
 * A permitted operation can still wait for two things that are no state of the volume. Backups and transfers to a
 * standby wait until its node has converted it to btrfs. A drain, a switchover and the switch of a restore wait until
 * the jobs that mount it have ended.
 */
import { commandLineFor, disksLine } from './names.ts'
import type { LifeRecord } from './record.ts'
import { membershipOf, type VolumeState, volumeStateOf, wasEverPlaced } from './state.ts'
import type { SetHead } from './transitions.ts'

export type VolumeOperation =
  /** A user gives it an order, changes its definition, or names it as a mount of a container. */
  | 'order'
  /** A user removes it, which also needs it to be unused. Its node keeps the disk for some days. */
  | 'remove'
  /** A user orders a restore of it. That fills a `replacement`, so it needs nothing of the old disk. */
  | 'restore'
  /** `placement` gives it a node, records that its disk is complete, and ends its moves. */
  | 'tend'
  /** A user moves it, and its group follows. `placement/guests/revisions.ts` says when a move ends or is given up. */
  | 'move'
  /** `placement` moves it off a drained node, unless it can switch over to a standby. A refused drain waits. */
  | 'drain'
  /** Its node opens it, to start a container or to copy it. A refused start waits. */
  | 'mount'
  /**
   * Its node backs it up, or takes its snapshot before a release, which a refusal skips. A move aborts a running
   * backup. A completed move or switch drops a snapshot that is not uploaded yet. See also `owesBackups`.
   */
  | 'backup'
  /** Its node exports a guest, or works with its snapshots. A move waits for a snapshot that has begun. */
  | 'snapshot'
  /** It gets standbys, and sends them its changes. A switchover needs that, so a move cancels the switchover. */
  | 'replicate'
  /** A standby takes its place with the data that it has. In a state that refuses this, its standbys are released. */
  | 'failover'
  /** Its node enlarges it, before it is full or as a user has ordered. Refused growth waits. */
  | 'grow'
  /** Its node converts it to btrfs. A conversion that is refused midway is aborted, and begins again later. */
  | 'convert'

const YES = 'yes'

const REFUSALS = {
  'no-node': name => `${name} is not on a node yet; it is placed when it starts`,
  'no-disk': name => `${name} has no complete disks; ${commandLineFor('show', name)} says why`,
  moving: name => `${name} moves to another node`,
  'retry-later': name => `${name} is moving to another node; try again afterwards`,
  standby: name => `${name} is a standby, which follows the settings of its volume`,
  'in-restore': (name, target) =>
    `${name} is part of a restore of ${target}; to cancel it, repeat its command with --cancel`,
  underway: () => 'a restore or a promotion of it is underway',
  differs: name => `the disks of ${name} differ from the log: ${disksLine(name)}`,
  kept: name => `the disks of ${name} are kept; see ${disksLine(name)}`
} satisfies Record<string, (name: string, target: string | undefined) => string>
export type RefusalCode = keyof typeof REFUSALS

export type PermissionTable = Record<VolumeState['name'], Record<VolumeOperation, typeof YES | RefusalCode>>

/** A state that contains the state of a disk permits only what both rows permit. */
export const BY_STATE = {
  empty: {
    order: YES,
    remove: YES,
    restore: YES,
    tend: YES,
    move: 'no-node',
    drain: 'no-node',
    mount: 'no-disk',
    backup: 'no-disk',
    snapshot: YES,
    replicate: 'no-disk',
    failover: 'no-disk',
    grow: 'no-node',
    convert: 'no-disk'
  },
  unplaced: {
    order: YES,
    remove: YES,
    restore: YES,
    tend: YES,
    move: 'no-node',
    drain: 'no-node',
    mount: 'no-node',
    backup: 'no-node',
    snapshot: YES,
    replicate: 'no-node',
    failover: 'no-node',
    grow: 'no-node',
    convert: 'no-node'
  },
  // The disk may be complete before the log says so. Whoever needs its data also looks at the node's report.
  filling: {
    order: YES,
    remove: YES,
    restore: YES,
    tend: YES,
    move: YES,
    drain: YES,
    mount: YES,
    backup: YES,
    snapshot: YES,
    replicate: YES,
    failover: YES,
    grow: YES,
    convert: YES
  },
  ready: {
    order: YES,
    remove: YES,
    restore: YES,
    tend: YES,
    move: YES,
    drain: YES,
    mount: YES,
    backup: YES,
    snapshot: YES,
    replicate: YES,
    failover: YES,
    grow: YES,
    convert: YES
  },
  lost: {
    order: YES,
    remove: YES,
    restore: YES,
    tend: YES,
    move: 'no-node',
    drain: 'no-node',
    mount: 'no-node',
    backup: 'no-node',
    snapshot: YES,
    replicate: 'no-node',
    failover: YES,
    grow: 'no-node',
    convert: 'no-node'
  },
  wiping: {
    order: YES,
    remove: YES,
    restore: YES,
    tend: YES,
    move: 'no-node',
    drain: 'no-disk',
    mount: 'no-disk',
    backup: 'no-disk',
    snapshot: YES,
    replicate: 'no-disk',
    failover: 'no-disk',
    grow: YES,
    convert: 'no-disk'
  },
  moving: {
    order: YES,
    remove: YES,
    restore: YES,
    tend: YES,
    move: 'moving',
    drain: 'moving',
    mount: 'moving',
    backup: 'moving',
    snapshot: 'retry-later',
    replicate: 'moving',
    failover: YES,
    grow: 'moving',
    convert: 'moving'
  },
  // `placement/standbys/upkeep.ts` tends it. On a drained node, it is wiped once a new one elsewhere is complete.
  standby: {
    order: 'standby',
    remove: 'standby',
    restore: 'standby',
    tend: 'standby',
    move: 'standby',
    drain: 'standby',
    mount: 'standby',
    backup: 'standby',
    snapshot: YES,
    replicate: 'standby',
    failover: 'standby',
    grow: YES,
    convert: 'standby'
  },
  // `placement/replacements/step.ts` tends these two. A drain moves them only after they have their final names.
  replacement: {
    order: 'in-restore',
    remove: 'in-restore',
    restore: 'in-restore',
    tend: 'in-restore',
    move: 'in-restore',
    drain: 'in-restore',
    mount: YES,
    backup: 'in-restore',
    snapshot: YES,
    replicate: 'in-restore',
    failover: 'in-restore',
    grow: YES,
    convert: YES
  },
  promoting: {
    order: 'standby',
    remove: 'standby',
    restore: 'standby',
    tend: 'standby',
    move: 'standby',
    drain: 'standby',
    mount: 'standby',
    backup: 'standby',
    snapshot: YES,
    replicate: 'standby',
    failover: 'standby',
    grow: YES,
    convert: 'standby'
  }
} as const satisfies PermissionTable

/** How far the restore or promotion of a volume is. */
type Stage = `${'restore' | 'promotion'}-${SetHead['phase']}` | 'promotion-tentative'

interface StageRules {
  /** A new container of the volume gets a node, or one that the switch has stopped starts again. */
  readonly start: typeof YES | 'waits'
  /** A drain begins to move it. A volume with a usable standby leaves by a promotion instead, and waits for that. */
  readonly drain: 'waits-if-standby' | 'waits'
  /** `placement` completes or gives up such a move. */
  readonly endMove: typeof YES | 'waits'
  /** Another restore is always accepted and filled. It `wins`, which cancels this one, or its switch `waits`. */
  readonly restore: typeof YES | 'wins' | 'waits'
  /** A user, a drain or a fence orders a promotion. */
  readonly promote: typeof YES | RefusalCode
  /** `placement` creates, resizes or replaces its standbys. Their transfers go on regardless. */
  readonly upkeep: typeof YES | 'waits'
}

/**
 * What the old volume permits while it is being replaced. No other operation looks at the stage: mounts, backups,
 * growth, conversions and users' orders go on as `BY_STATE` says, until the switch stops the containers and removes the
 * old resource. Its node then keeps the disk. The switch does not wait for a move of replicas, which the deployer
 * removes, but a container of `vm define` counts as stopped only when the move of its group has ended.
 */
export const BY_STAGE = {
  // The replacements get their data, while the containers run on the old volumes.
  'restore-filling': {
    start: YES,
    drain: 'waits-if-standby',
    endMove: YES,
    restore: 'wins',
    promote: 'underway',
    upkeep: 'waits'
  },
  // The containers stop, and the names change hands. Nothing cancels it any more.
  'restore-switching': {
    start: 'waits',
    drain: 'waits-if-standby',
    endMove: YES,
    restore: 'waits',
    promote: 'underway',
    upkeep: 'waits'
  },
  // The replacements are being discarded.
  'restore-cancelled': {
    start: YES,
    drain: 'waits-if-standby',
    endMove: YES,
    restore: YES,
    promote: 'underway',
    upkeep: 'waits'
  },
  // The standbys catch up, while the containers run.
  'promotion-filling': {
    start: YES,
    drain: 'waits',
    endMove: YES,
    restore: 'wins',
    promote: 'underway',
    upkeep: 'waits'
  },
  // A switchover stops the containers for the last transfer. Any obstacle still cancels it.
  'promotion-tentative': {
    start: 'waits',
    drain: 'waits',
    endMove: 'waits',
    restore: 'wins',
    promote: 'underway',
    upkeep: 'waits'
  },
  // The names change hands, and the containers are sent after their volumes.
  'promotion-switching': {
    start: 'waits',
    drain: 'waits',
    endMove: 'waits',
    restore: 'waits',
    promote: 'underway',
    upkeep: 'waits'
  },
  // The members become standbys again.
  'promotion-cancelled': {
    start: YES,
    drain: 'waits',
    endMove: YES,
    restore: YES,
    promote: 'underway',
    upkeep: 'waits'
  }
} as const satisfies Record<Stage, StageRules>

/**
 * A node keeps a disk that the log does not describe. It ignores all orders for it, gives up its moves, and does not
 * report it as complete, so nothing mounts it. These operations do not come as orders, and are refused.
 *
 * A node that returns knows that only once it has read the log. `hypervisor/controllers/start-rules.ts` says what it
 * starts before.
 */
const IF_KEPT = {
  backup: 'differs',
  export: 'differs',
  replicate: 'differs',
  snapshot: 'kept',
  grow: 'kept',
  convert: 'kept'
} as const satisfies Record<string, RefusalCode>

function refusalsIn(state: VolumeState, operation: VolumeOperation): readonly RefusalCode[] {
  const verdict = BY_STATE[state.name][operation]
  const ofDisk = 'disk' in state ? refusalsIn(state.disk, operation) : []
  return verdict === YES ? ofDisk : [verdict, ...ofDisk]
}

/** All reasons against an operation; that of the disk comes last. */
export const reasonsAgainst = (record: LifeRecord, operation: VolumeOperation): readonly RefusalCode[] =>
  refusalsIn(volumeStateOf(record), operation)

export const permits = (record: LifeRecord, operation: VolumeOperation): boolean =>
  reasonsAgainst(record, operation).length === 0

/** Data that is only out of reach stays on the schedule, so that its missing backups are noticed. */
export const owesBackups = (record: LifeRecord): boolean =>
  reasonsAgainst(record, 'backup').every(code => code === 'moving' || (code === 'no-node' && wasEverPlaced(record)))

export const refusalText = (record: LifeRecord, code: RefusalCode): string =>
  REFUSALS[code](record.name, membershipOf(record)?.name)

/** @returns the first reason against an operation as users read it, or null if it is permitted */
export function whyRefused(record: LifeRecord, operation: VolumeOperation): string | null {
  const [code] = reasonsAgainst(record, operation)
  return code === undefined ? null : refusalText(record, code)
}

/** For a command that has not written anything yet. */
export function expectPermitted(record: LifeRecord, operation: VolumeOperation): void {
  const refusal = whyRefused(record, operation)
  if (refusal !== null) throw new Error(`${refusal}. Nothing was changed`)
}

/** @param Refusal - the class of the error */
export function expectNotKept(
  name: string,
  report: { readonly kept?: unknown } | null | undefined,
  operation: keyof typeof IF_KEPT,
  Refusal: new (message: string) => Error = Error
): void {
  if (report?.kept !== undefined) throw new Refusal(REFUSALS[IF_KEPT[operation]](name))
}

/** What the volumes that a set replaces permit now. */
export function rulesDuring({
  promotion,
  phase,
  isTentative
}: Pick<SetHead, 'promotion' | 'phase'> & { readonly isTentative: boolean }): StageRules {
  if (promotion === undefined) return BY_STAGE[`restore-${phase}`]
  return phase === 'switching' && isTentative ? BY_STAGE['promotion-tentative'] : BY_STAGE[`promotion-${phase}`]
}
