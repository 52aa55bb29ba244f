/** Keeps the admin-only marks of an application's volumes and networks up to date, and reports doubtful ones. Pure. */
import { isDeepStrictEqual } from 'node:util'
import {
  ADMIN_ONLY_MARK,
  ADMIN_ONLY_TAG,
  GUEST_KINDS,
  HANDED_OVER_TAG,
  isStrictlyMarked,
  LENIENT_MARK,
  lifeOf,
  membershipOf
} from '@hivemind/contracts'
import type { Problem, ResourceRow } from '@hivemind/role'
import { problem } from '../../problem-types.ts'
import {
  admitCommand,
  handOverCommand,
  hasLeftClosedVolumes,
  isAdminOnly,
  isAmong,
  isTrusted,
  isVouchedFor,
  labelOf,
  lenderOf,
  partsIn,
  strangersIn
} from '../../state/ownership.ts'
import { volumesOf } from '../../state/preview-volumes.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { change, type Operation, type Planned } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'

export interface MarksPlan extends Planned {
  readonly problems: readonly Problem[]
}

export function planMarks(rollout: RolloutState): MarksPlan {
  const { name: app, snapshot } = rollout
  const networks = snapshot.ownedBy(app, GUEST_KINDS.network)
  const volumes = volumesOf(app, snapshot).filter(row => membershipOf(lifeOf(row)) === undefined)
  if (!isAdminOnly(rollout) && !hasLeftClosedVolumes(app, snapshot))
    return { operations: open(networks, volumes, rollout), problems: [] }
  const own = [...networks, ...volumes]
  const trusted = own.filter(row => isTrusted(row, app, snapshot))
  const external = partsIn(app, ['serving', 'wanted'], snapshot)
    .flatMap(({ kind, name, isExternal }) => (isExternal ? (snapshot.find(kind, name) ?? []) : []))
    .filter(row => row.kind === GUEST_KINDS.guest && lenderOf(row, snapshot) === undefined)
  const closed = [...new Set([...trusted, ...external])]
  const doubtful = [...networks.filter(row => !isVouchedFor(row)), ...volumes.filter(row => !closed.includes(row))]
  const uses = [...new Set([...own, ...external])].flatMap(part =>
    strangersIn(part, snapshot).map(guest => ({ guest, part }))
  )
  const strangers = Map.groupBy(uses, ({ guest }) => guest)
  return {
    operations: closed.flatMap(row => close(row, snapshot)),
    problems: [
      ...doubtful.map(row => doubtfulProblem(row, app)),
      ...[...strangers].map(([guest, used]) =>
        strangerProblem(
          guest,
          used.map(({ part }) => part),
          app
        )
      )
    ]
  }
}

const retag = (row: ResourceRow, tags: ResourceRow['tags'], reason: string): Operation[] =>
  isDeepStrictEqual({ ...row.tags }, tags) ? [] : [change(row, { tags }, reason)]

function close(row: ResourceRow, snapshot: Snapshot): Operation[] {
  if (isStrictlyMarked(row)) return []
  const mark = row.kind === GUEST_KINDS.guest && strangersIn(row, snapshot).length > 0 ? LENIENT_MARK : ADMIN_ONLY_MARK
  return retag(row, { ...row.tags, ...mark }, 'its application is admin-only')
}

/**
 * A volume opens when a release that mounts it serves, which only an admin can have ordered. An admin's word for its
 * content ends earlier, as soon as such a release may write to it.
 */
function open(
  networks: readonly ResourceRow[],
  volumes: readonly ResourceRow[],
  { name, snapshot }: RolloutState
): Operation[] {
  const serving = partsIn(name, ['serving'], snapshot)
  const wanted = partsIn(name, ['wanted'], snapshot)
  return [
    ...networks.flatMap(row => untag(row, [ADMIN_ONLY_TAG])),
    ...volumes.flatMap(row => {
      if (isAmong(serving, row)) return untag(row, [ADMIN_ONLY_TAG, HANDED_OVER_TAG])
      return isAmong(wanted, row) ? untag(row, [HANDED_OVER_TAG]) : []
    })
  ]
}

function untag(row: ResourceRow, names: readonly string[]): Operation[] {
  const tags = Object.fromEntries(Object.entries(row.tags).filter(([name]) => !names.includes(name)))
  return retag(row, tags, 'its application is open to operators')
}

function doubtfulProblem(row: ResourceRow, app: string): Problem {
  const object = `${row.kind === GUEST_KINDS.guest ? 'vm' : 'network'}/${row.name}` as const
  return problem('owner-unconfirmed', object, { app, name: row.name, handOver: handOverCommand(row, app) })
}

/** The remedy confirms the whole guest, so the cause names every part that it has. */
function strangerProblem(guest: ResourceRow, parts: readonly ResourceRow[], app: string): Problem {
  const found = { app, guest: guest.name, part: parts.map(labelOf).join(' and '), admit: admitCommand(guest) }
  return problem('guest-unconfirmed', `vm/${guest.name}`, found)
}
