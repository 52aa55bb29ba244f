/** The types of problems of volumes that have a standby. Pure. */
import { APPLICATION_TAG } from '@hivemind/contracts'
import { defineProblem, hivemind, type Step, step } from '@hivemind/role'
import { formatMoment } from '@hivemind/system'
import type { Volume } from '../../shared/vm.ts'

export interface Fault {
  readonly volume: string
  readonly why: string
}
export interface OfStandby {
  readonly volume: string
  readonly node: string
}

export interface LostVolume {
  readonly volume: string
  /** The other volumes of its containers. */
  readonly others: readonly string[]
  /** Undefined if it has left the cluster. */
  readonly node: string | undefined
  /** A string says why the standby cannot be promoted. */
  readonly standby: string | { readonly node: string; readonly obstacle: string | undefined }
  readonly recovery: readonly Step[] | undefined
}

export interface LateStandby extends OfStandby {
  readonly receivedAt: number | null
  readonly failure: string
  readonly isReachable: boolean
}

type UnusableStandby = OfStandby &
  (
    | { readonly reason: 'cannot-leave'; readonly refusal: string }
    | { readonly reason: 'incomplete'; readonly lacking: Volume; readonly everySeconds: number }
    | { readonly reason: 'unfit'; readonly refusal: string; readonly correction: readonly Step[] }
  )

function whyUnusable(standby: UnusableStandby): string {
  switch (standby.reason) {
    case 'cannot-leave':
      return `cannot leave: ${standby.refusal}`
    case 'incomplete':
      return `cannot be promoted without a standby for the volume ${standby.lacking.volumeName}`
    case 'unfit':
      return `is on a node where its containers cannot run: ${standby.refusal}`
  }
}

function unusableRemedy(standby: UnusableStandby): readonly Step[] {
  switch (standby.reason) {
    case 'cannot-leave':
      return [step('Add a node, or run: ', hivemind`node drain ${standby.node} --undo`)]
    case 'incomplete': {
      const { lacking, everySeconds } = standby
      return lacking.tags[APPLICATION_TAG] === undefined
        ? [step('Give it one: ', hivemind`volume define ${lacking.volumeName} --standby ${everySeconds}s`)]
        : [step('Give it one with x-hivemind.standby in the Compose file, and run: ', hivemind`apply`)]
    }
    case 'unfit':
      return standby.correction
  }
}

export const standbyProblemTypes = {
  'volume-lost': defineProblem({
    about: ['vm'],
    severity: 'critical',
    meaning: 'The node of a volume with a standby is unreachable, or has left the cluster.',
    advice: 'Bring an unreachable node back, or [use the newest copy](../how-to/nodes.md#replace-a-dead-node).',
    cause: ({ volume, others, node, standby }: LostVolume) => {
      const subject = others.length === 0 ? volume : `${volume}, together with ${others.join(', ')},`
      const place = node === undefined ? 'a node that has left' : `${node}, which is unreachable`
      const state =
        typeof standby === 'string'
          ? `, and ${standby}`
          : `; its standby is on ${standby.node}${standby.obstacle === undefined ? '' : `, but ${standby.obstacle}`}`
      return `the volume ${subject} is on ${place}${state}`
    },
    remedy: ({ volume, recovery }) => recovery ?? [step('See its state: ', hivemind`volume show ${volume}`)]
  }),

  'writes-lost': defineProblem({
    about: ['vm'],
    severity: 'info',
    meaning: 'An automatic failover in the last 24 hours lost the writes made in the reported period.',
    advice: 'Redo the writes, or look for them on the kept disk.',
    cause: ({ volume, loss }: { volume: string; loss: string }) =>
      `the volume ${volume} has failed over to its standby, and ${loss}`,
    remedy: () => [
      step('Repeat those writes.'),
      step('If the old node returns, its kept disk contains those writes: ', hivemind`volume disks`)
    ]
  }),

  'standby-missing': defineProblem({
    about: ['vm'],
    severity: 'warning',
    impact: 'aside',
    meaning:
      'No other node has the space or software for the standby. Volumes on shared storage cannot have a standby.',
    advice: 'Add a hypervisor, or free some space.',
    cause: ({ volume, why }: Fault) => `no node can take the standby of the volume ${volume}: ${why}`,
    remedy: () => [step('Add a node with the hypervisor role, or free up space on one: ', hivemind`node list`)]
  }),

  'standby-behind': defineProblem({
    about: ['vm'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'The standby has no complete copy, or its copy is more than three intervals old.',
    advice: 'Check both nodes and their network.',
    cause: ({ volume, node, receivedAt, failure }: LateStandby) => {
      const state = receivedAt === null ? 'has no complete copy yet' : `is behind, at ${formatMoment(receivedAt)}`
      return `the standby of the volume ${volume} on ${node} ${state}${failure && `: ${failure}`}`
    },
    remedy: ({ node, isReachable }) => [
      step(
        isReachable
          ? 'The standby should catch up automatically. If it does not, check both nodes and their network, or ' +
              'choose a longer interval.'
          : `Bring ${node} back. The standby then catches up automatically.`
      )
    ]
  }),

  'standby-unusable': defineProblem({
    about: ['vm'],
    severity: 'warning',
    impact: 'aside',
    meaning: 'The standby could not be promoted, or cannot leave a drained node.',
    advice:
      'Provide a node with the capacity and the tags for the container, or give its other volumes standbys ' + 'too.',
    cause: (standby: UnusableStandby) =>
      `the standby of the volume ${standby.volume} on ${standby.node} ${whyUnusable(standby)}`,
    remedy: unusableRemedy
  }),

  'promotion-failed': defineProblem({
    about: ['vm'],
    severity: 'info',
    meaning: 'A planned promotion was aborted in the last ten minutes. No data was lost.',
    advice: 'Try again, or drain the node.',
    cause: ({ volume, why }: Fault) => `the volume ${volume} lost no data, but ${why}`,
    remedy: ({ volume }) => [
      step('A drain moves the volume instead.'),
      step('Otherwise try again: ', hivemind`volume promote ${volume}`)
    ]
  })
}
