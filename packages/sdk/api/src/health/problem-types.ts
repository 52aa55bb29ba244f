/**
 * The agent's types of problems that clients also judge, with their thresholds. The verdict and `doctor` use them, and
 * so agree with `problems`. Pure.
 */
import { defineProblem, hivemind, problemFactory, type Step, step } from '@hivemind/base/problems'

const MIB = 1024 * 1024
/** A disk with less is full, because a file system refuses writes while it still counts a few free blocks. */
export const SPACE_MIN_BYTES = 256 * 1024

/** A healthy disk flushes within milliseconds. A busy one may need some hundreds now and then. */
export const SLOW_FLUSH_MS = 400

const SUPPLIES = {
  space: { share: 0.05, enough: 2_048 * MIB, advice: 'free some space' },
  inodes: { share: 0.05, enough: 50_000, advice: 'delete small files (du --inodes finds them)' },
  memory: { share: 0.05, enough: 256 * MIB, advice: 'stop or move whatever is using the memory' },
  tasks: { share: 0.1, enough: 2_000, advice: 'stop whatever starts so many threads, or raise that limit' },
  files: { share: 0.1, enough: 10_000, advice: 'stop whatever keeps so many files open, or raise that limit' },
  connections: { share: 0.1, enough: Infinity, advice: 'raise net.netfilter.nf_conntrack_max' }
} as const
export type SupplyKind = keyof typeof SUPPLIES

/** A supply runs out when less than this is left. It has a ceiling, so that a large disk may be mostly used. */
export const reserveOf = (kind: SupplyKind, total: number): number =>
  Math.min(SUPPLIES[kind].share * total, SUPPLIES[kind].enough)

type LowSupply = {
  readonly kind: SupplyKind
  readonly name: string
  /** How much has to be free for the problem to end. */
  readonly enough?: string | undefined
}

const supplyAdvice = ({ kind, enough }: LowSupply): string =>
  SUPPLIES[kind].advice + (enough === undefined ? '' : `, until ${enough} are free`)

export interface AbsentNode {
  readonly node: string
  readonly isVoter: boolean
  readonly hasData: boolean
  readonly wasStopped?: boolean | undefined
  /** Why its agent has ended, if it could still tell. */
  readonly lastWords?: string | undefined
  readonly shutOutEpoch?: number | undefined
}
/** All that a status tells of absent nodes. */
export interface AbsentNodes {
  readonly count: number
  readonly names: readonly string[]
  readonly hasQuorum: boolean
}

function absenceText({ node, isVoter, wasStopped, lastWords, shutOutEpoch }: AbsentNode): string {
  const who = `${isVoter ? 'voter' : 'node'} ${node}`
  if (shutOutEpoch !== undefined) return `${who} is shut out, because it was absent when epoch ${shutOutEpoch} began`
  if (wasStopped) return `${who} was stopped`
  return `${who} is unreachable${lastWords === undefined ? '' : `, because its agent has ended: ${lastWords}`}`
}

function absenceSteps({ node, isVoter, hasData, wasStopped, shutOutEpoch }: AbsentNode): readonly Step[] {
  const removal = hasData ? hivemind`node remove ${node} --force --reason TEXT` : hivemind`node remove ${node}`
  const forGood = isVoter ? hivemind`cp replace ${node} NEW` : removal
  if (shutOutEpoch !== undefined)
    return [step('If you trust it: ', hivemind`join-request approve ${node}`, '.'), step('Otherwise: ', forGood)]
  const evidence = hivemind`member why ${node}`
  const first = wasStopped
    ? [step('Start its agent, or see which nodes cannot reach it (', evidence, ').')]
    : [
        step(`On ${node}, find out what keeps its agent from running: `, hivemind`doctor`, '.'),
        step('If it is running, see which nodes cannot reach it (', evidence, ').')
      ]
  return [...first, step('If it is lost for good: ', forGood)]
}

export interface LostQuorum {
  readonly reason: string
  readonly node: string
  readonly isShutOut: boolean
  readonly isElection?: boolean
  /** The voters that answer, if they are a majority. */
  readonly answering?: readonly string[] | undefined
  /** Such a node cannot tell a dead cluster from one that lives on with other voters. */
  readonly reachesNoVoter?: boolean
}

export const stalledText = (voters: readonly string[]): string =>
  `${voters.toSorted().join(', ')} ${voters.length === 1 ? 'stores' : 'store'} no entries`

export const SHARED_TYPES = {
  'no-quorum': defineProblem({
    about: ['cluster'],
    reporter: 'voter',
    severity: 'critical',
    meaning: 'Too few voters answer, their disks hang, or this node is shut out, so nothing can be changed.',
    advice:
      'Start the voters, repair their disks, or approve the node. If the voters are lost for good, ' +
      '[recover the cluster](../how-to/recovery.md) from a survivor.',
    cause: ({ reason }: LostQuorum) => reason,
    remedy: ({ node, isShutOut, isElection, answering, reachesNoVoter }) => {
      if (isShutOut) return [step('If this node may return, run on a voter: ', hivemind`join-request approve ${node}`)]
      if (isElection) return [step('This agent can reach enough voters, so wait a few seconds for the election.')]
      if (answering !== undefined)
        return [
          step(`On ${answering.join(', ')}, check whether the disk is slow, hangs or is full: `, hivemind`doctor`, '.'),
          step('The voters elect a leader as soon as their disks allow it.')
        ]
      return [
        step('See which voters this agent cannot reach: ', hivemind`cp peers`, '.'),
        step('Start them, or repair the network if they are up.'),
        ...(reachesNoVoter
          ? [
              step(
                'If other nodes have replaced them, specify one of the new voters: ',
                hivemind`agent start --peer ADDRESS`,
                '.'
              )
            ]
          : []),
        step('If they are lost for good, stop the agent of a survivor (', hivemind`agent stop`, '),'),
        step('and run there: ', hivemind`recover plan DATA_DIRECTORY`)
      ]
    }
  }),

  'log-stalled': defineProblem({
    about: ['cluster'],
    reporter: 'voter',
    severity: 'critical',
    afterMs: 0,
    meaning: 'The cluster has a leader, but too few voters can write to the log, so nothing can be changed.',
    advice: 'Repair the disks of the listed voters.',
    cause: ({ voters }: { voters: readonly string[] }) =>
      `too few voters are working to form a majority, so nothing can be changed: ${stalledText(voters)}`,
    remedy: ({ voters }) => [
      step(`On ${voters.toSorted().join(', ')}, check whether the disk hangs or is full: `, hivemind`doctor`, '.'),
      step('Start the voters that are down: ', hivemind`cp peers`)
    ]
  }),

  unreachable: defineProblem({
    about: ['node'],
    reporter: 'voter',
    impact: 'outage',
    severity: {
      rule: 'critical for a voter, otherwise warning',
      of: absent => ('node' in absent && absent.isVoter ? 'critical' : 'warning')
    },
    meaning: 'The node was stopped, does not answer, or is [shut out](../how-to/nodes.md#keep-absent-nodes-out).',
    advice:
      'Run `doctor` on it, which says why its agent is down, or approve it. ' +
      '[Replace](../how-to/nodes.md#replace-a-dead-node) a lost voter, or ' +
      '[remove](../how-to/nodes.md#remove-a-node) any other lost node.',
    cause: (absent: AbsentNode | AbsentNodes) =>
      'node' in absent ? absenceText(absent) : `${absent.count} unreachable: ${absent.names.join(', ')}`,
    remedy: absent =>
      'node' in absent
        ? absenceSteps(absent)
        : [
            step('Start the nodes that are down: ', hivemind`node list`, '.'),
            ...(absent.hasQuorum ? [step('Remove nodes that will not return: ', hivemind`node remove NODE`)] : [])
          ]
  }),

  'disk-full': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'critical',
    meaning:
      'The disk with the data directory has no space or no inodes left. The agent keeps running, and starts ' +
      'any blocked roles once space is available.',
    advice: '[Free some space](../how-to/disk-space.md#a-node-is-full).',
    cause: ({ shortage }: { node: string; shortage: string }) => shortage,
    remedy: ({ node }) => [step(`Free some space on ${node}.`), step('The agent resumes automatically.')]
  }),

  'disk-slow': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning: `The disk with the data directory [takes ${SLOW_FLUSH_MS} ms or more for a flush](../concepts/cluster.md#slow-disks).`,
    advice: 'Take other load off the disk, or use a faster one. If the node is a voter, you can also replace it.',
    cause: ({ node, isVoter }: { node: string; isVoter: boolean }) =>
      `the disk of ${isVoter ? 'voter' : 'node'} ${node} is slow: a flush takes ${SLOW_FLUSH_MS} ms or more`,
    remedy: ({ node, isVoter }) => [
      step(`On ${node}, stop whatever keeps the disk busy, look for disk errors in dmesg, or use a faster disk.`),
      ...(isVoter ? [step('Or let a node with a faster disk vote instead: ', hivemind`cp replace ${node} NEW`)] : [])
    ]
  }),

  'running-out': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning:
      'Space, inodes, memory, processes, open files or conntrack entries are ' +
      '[nearly used up](evidence.md#what-runs-out).',
    advice: 'Free up the resource, or raise the limit shown.',
    cause: ({ node, low }: { node: string; low: readonly LowSupply[] }) =>
      `${node} is running out of ${low.map(({ name }) => name).join(', ')}`,
    remedy: ({ node, low }) => [step(`On ${node}, ${[...new Set(low.map(supplyAdvice))].join('; ')}`)]
  }),

  'capability-missing': defineProblem({
    about: ['role'],
    reporter: 'voter',
    severity: 'warning',
    meaning: 'No node provides a capability that the role requires.',
    advice: 'Enable a role that provides it.',
    cause: ({ role, missing }: { role: string; missing: readonly string[] }) =>
      `role ${role} requires ${missing.join(', ')}, which no node provides`,
    remedy: () => [step('Enable a role with that capability, or start the nodes that hold one: ', hivemind`role list`)]
  })
}

export const sharedProblem = problemFactory(SHARED_TYPES)
