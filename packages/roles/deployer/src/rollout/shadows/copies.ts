/** Orders the copies of the volumes for a clone, each on the node of its original, and waits for them. Pure. */
import {
  ADMIN_ONLY_MARK,
  copyStatus,
  firstInstallation,
  GUEST_KINDS,
  hasDisks,
  lifeOf,
  markOf,
  permits,
  type VolumeCopy,
  volumeDefinition,
  volumeResourceName
} from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { TAGS, volumeResource } from '../../state/names.ts'
import { isAdminOnly, isTrusted } from '../../state/ownership.ts'
import { listOf } from '../../state/snapshot.ts'
import { LIMITS_MS } from '../model/clock.ts'
import { create, type Planned } from '../model/operations.ts'
import type { RolloutState } from '../model/rollout-state.ts'
import type { Clone } from './clone.ts'

export interface CopiesPlan extends Planned {
  /** Whether all copies are complete. */
  readonly isDone: boolean
  /** The instant at which all originals were frozen; undefined if none of them had a disk. */
  readonly copiedAt?: number | undefined
  /** What the copying waits for, or why it has failed. */
  readonly note: string
  readonly hasFailed: boolean
}

const waiting = (note: string, hasFailed = false): CopiesPlan => ({ isDone: false, note, hasFailed, operations: [] })

const nameOf = ({ name }: ResourceRow): string => name.slice(volumeResourceName('').length)

export const copyIn = ({ definition }: ResourceRow): VolumeCopy | undefined =>
  definition['copy'] as VolumeCopy | undefined

export function planCopies(clone: Clone, freezeSeconds: number, rollout: RolloutState): CopiesPlan {
  const { snapshot, clock } = rollout
  const { name } = clone.application.row
  const copies = snapshot.ownedBy(name, GUEST_KINDS.guest).filter(row => copyIn(row) !== undefined)
  const areOrdered = copies.length >= clone.originals.size
  const plan = areOrdered ? observeCopies(copies, rollout) : createCopies(clone, freezeSeconds, rollout)
  const isLate = !plan.isDone && clock.hasLasted(`copying ${name}`, LIMITS_MS.copying + freezeSeconds * 1_000)
  return isLate ? { ...plan, hasFailed: true } : plan
}

function createCopies(clone: Clone, freezeSeconds: number, { snapshot, name: app }: RolloutState): CopiesPlan {
  const {
    originals,
    application: {
      row: { name: set }
    }
  } = clone
  const isClosed = isAdminOnly({ snapshot, name: app })
  const isOwn = (row: ResourceRow): boolean => (isClosed ? isTrusted(row, app, snapshot) : row.tags[TAGS.app] === app)
  const missing = [...originals]
    .filter(([name]) => snapshot.find(GUEST_KINDS.guest, name) === undefined)
    .map(([name, mounts]) => {
      const row = snapshot.find(GUEST_KINDS.guest, volumeResource(app, mounts[0]))
      const mayCopy = mounts[0].external === true || (row !== undefined && isOwn(row))
      return { name, mounts, original: mayCopy ? row : undefined }
    })
  const unsettled = missing
    .flatMap(({ original }) => original ?? [])
    .find(row => hasDisks(lifeOf(row)) && !permits(lifeOf(row), 'mount'))
  if (unsettled !== undefined) return waiting(`the volume ${nameOf(unsettled)} moves, or has lost its node`)
  const operations = missing.map(({ name, mounts, original }) => {
    const { disks, storage = 'local', grows, hostNames } = original?.definition ?? {}
    const sizeMiB = Math.max(...[...mounts, ...listOf<{ sizeMiB?: number }>(disks)].map(one => one.sizeMiB ?? 0))
    // If the original has no disk yet, the clone gets an empty volume on any node.
    const from = original !== undefined && hasDisks(lifeOf(original)) ? original : undefined
    const definition = {
      ...volumeDefinition(sizeMiB || undefined, String(storage)),
      ...(from && firstInstallation(from.parent)),
      ...(grows === true && { grows }),
      ...(hostNames !== undefined && { hostNames }),
      copy: { set, count: originals.size, freezeSeconds, ...(from && { of: nameOf(from) }) } satisfies VolumeCopy
    }
    const tags = { [TAGS.app]: set, ...(isClosed ? ADMIN_ONLY_MARK : markOf(original)) }
    const fields = { definition, tags, parent: from?.parent ?? '' }
    return create(GUEST_KINDS.guest, name, fields, 'the clone needs it')
  })
  return { ...waiting('the copies of its volumes are ordered'), operations }
}

function observeCopies(copies: readonly ResourceRow[], { snapshot, clock }: RolloutState): CopiesPlan {
  const states = copies
    .filter(row => copyIn(row)?.of !== undefined)
    .map(row => ({ row, of: copyIn(row)?.of, ...copyStatus(snapshot.factOf(row)) }))
  // Only the node that has failed first knows why, so the problems of all nodes are listed.
  const failed = states.filter(({ row, problem }) => problem !== '' && clock.hasLasted(row.id, LIMITS_MS.copyProblem))
  if (failed.length > 0)
    return waiting(failed.map(({ of, problem }) => `the volume ${of} cannot be copied: ${problem}`).join('; '), true)
  const late = states.find(({ copiedAt }) => copiedAt === undefined)
  if (late !== undefined) return waiting(`the volume ${late.of} is not copied yet`)
  const copiedAt = states.length === 0 ? undefined : Math.max(...states.map(one => one.copiedAt ?? 0))
  return { isDone: true, copiedAt, note: '', hasFailed: false, operations: [] }
}
