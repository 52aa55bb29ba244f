/** Orders the copies of volumes for a clone, each on the node of its original, and waits for them. Pure. */
import { copyStatus, GUEST_KINDS, type VolumeCopy, volumeDefinition, volumeResourceName } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { listOf } from '../cluster.ts'
import { TAGS, volumeResource } from '../names.ts'
import type { Situation } from '../situation.ts'
import { LIMITS_MS } from '../timers.ts'
import type { Clone } from './clone.ts'

export interface Copying {
  /** Whether all are there. */
  readonly isDone: boolean
  /** When the last original was frozen, which is when all were; undefined if none had a disk. */
  readonly copiedAt?: number | undefined
  /** What it waits for, or why it has failed. */
  readonly note: string
  readonly hasFailed: boolean
}

const waiting = (note: string, hasFailed = false): Copying => ({ isDone: false, note, hasFailed })
const nameOf = ({ name }: ResourceRow): string => name.slice(volumeResourceName('').length)

export const copyIn = ({ definition }: ResourceRow): VolumeCopy | undefined =>
  definition['copy'] as VolumeCopy | undefined

export function stepCopies (clone: Clone, freezeSeconds: number, at: Situation): Copying {
  const { name: set } = clone.application.row
  const copies = at.cluster.ownedBy(set, GUEST_KINDS.guest).filter(row => copyIn(row) !== undefined)
  const state = copies.length < clone.originals.size ? order(clone, freezeSeconds, at) : stateOf(copies, at)
  const isLate = !state.isDone && at.timers.hasLasted(`copying ${set}`, LIMITS_MS.copying + freezeSeconds * 1_000)
  return isLate ? waiting(state.note, true) : state
}

function order (
  {
    application: {
      row: { name: set }
    },
    originals
  }: Clone,
  freezeSeconds: number,
  at: Situation
): Copying {
  const lacking = [...originals]
    .filter(([name]) => at.cluster.find(GUEST_KINDS.guest, name) === undefined)
    .map(([name, mounts]) => {
      const row = at.cluster.find(GUEST_KINDS.guest, volumeResource(at.name, mounts[0]))
      const isOwn = mounts[0].external === true || row?.tags[TAGS.app] === at.name
      return { name, mounts, original: isOwn ? row : undefined }
    })
  const unsettled = lacking.find(({ original }) => original?.definition['installed'] === true &&
    (original.parent === '' || Boolean(original.definition['moveTo'])))?.original
  if (unsettled !== undefined) return waiting(`the volume ${nameOf(unsettled)} moves, or has lost its node`)
  for (const { name, mounts, original } of lacking) {
    const { disks, storage = 'local', installed, grows } = original?.definition ?? {}
    const sizeMiB = Math.max(...[...mounts, ...listOf<{ sizeMiB?: number }>(disks)].map(one => one.sizeMiB ?? 0))
    const from = installed === true ? original : undefined
    const definition = {
      ...volumeDefinition(sizeMiB || undefined, String(storage)), ...from && { installed: true, install: 1, placed: 1 },
      ...grows === true && { grows },
      copy: { set, count: originals.size, freezeSeconds, ...from && { of: nameOf(from) } } satisfies VolumeCopy
    }
    const fields = { definition, tags: { [TAGS.app]: set }, parent: from?.parent ?? '' }
    at.write({ type: 'create', kind: GUEST_KINDS.guest, name, fields }, 'the clone needs it')
  }
  return waiting('the copies of its volumes are ordered')
}

function stateOf (copies: readonly ResourceRow[], { cluster, timers }: Situation): Copying {
  const states = copies.filter(row => copyIn(row)?.of !== undefined)
    .map(row => ({ row, of: copyIn(row)?.of, ...copyStatus(cluster.factOf(row)) }))
  // The node that has failed first says why, and the others only that one has.
  const failed = states.filter(({ row, problem }) => problem !== '' && timers.hasLasted(row.id, LIMITS_MS.copyProblem))
  if (failed.length > 0)
    return waiting(failed.map(({ of, problem }) => `the volume ${of} cannot be copied: ${problem}`).join('; '), true)
  const late = states.find(({ copiedAt }) => copiedAt === undefined)
  if (late !== undefined) return waiting(`the volume ${late.of} is not copied yet`)
  const copiedAt = states.length === 0 ? undefined : Math.max(...states.map(one => one.copiedAt ?? 0))
  return { isDone: true, copiedAt, note: '', hasFailed: false }
}
