/** The types of problems that an agent finds with its own node. Pure. */
import { defineProblem, hivemind, step } from '@hivemind/base'
import type { LagCause } from '@hivemind/kernel'

const NAMES_MAX = 12

export interface DebugSwitch {
  readonly node: string
  readonly until: string | null
}

export interface LaggingNode {
  readonly node: string
  readonly isVoter: boolean
  readonly cause: LagCause | 'unknown'
}

const LAG_CAUSES = {
  'disk-hangs': { text: 'its disk hangs', advice: 'look for disk errors in dmesg, and repair the disk' },
  'disk-full': { text: 'its disk is full', advice: 'free some space' },
  backlog: { text: 'it has a backlog', advice: "check the load and the network, or reduce the cluster's write rate" },
  unknown: { text: 'it stores no entries', advice: 'check whether the disk is hung or full' }
} as const satisfies Record<LaggingNode['cause'], object>

export const NODE_TYPES = {
  'node-behind': defineProblem({
    about: ['node'],
    reporter: 'voter',
    severity: {
      rule: 'critical for a voter, otherwise warning',
      of: ({ isVoter }) => (isVoter ? 'critical' : 'warning')
    },
    meaning:
      'The node is running, but has been [behind the leader](../concepts/cluster.md#a-node-that-is-behind) for ' +
      'half a minute, because its disk is hung or full, or because it has a backlog.',
    advice: 'Repair its disk, or free some space. The node then catches up automatically.',
    cause: ({ node, isVoter, cause }: LaggingNode) =>
      `${isVoter ? 'voter' : 'node'} ${node} is behind the leader, because ${LAG_CAUSES[cause].text}`,
    remedy: ({ node, isVoter, cause }) => [
      step(`On ${node}, ${LAG_CAUSES[cause].advice}. The node then catches up automatically.`),
      step('If it cannot be repaired: ', isVoter ? hivemind`cp replace ${node} NEW` : hivemind`node drain ${node}`)
    ]
  }),

  relayed: defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning: 'The node receives the log through another node, and cannot write.',
    advice: 'Repair its connection to the voters.',
    cause: ({ node, leader, relay }: { node: string; leader: string; relay: string }) =>
      `${node} cannot reach the leader ${leader}, so it receives the log through ${relay} and cannot write`,
    remedy: ({ node }) => [
      step(`Repair the network between ${node} and the voters.`),
      step('Until then, make changes on another node')
    ]
  }),

  'snapshot-fails': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning:
      'The state of the cluster cannot be saved, for example because it exceeds 1 GiB. Nothing is lost, but ' +
      'backups fail, the log is not compacted, and each start of the agent takes longer.',
    advice: "Check the agent's log for the reason, and remove resources that are not needed.",
    cause: ({ node }: { node: string }) => `${node} cannot save the state of the cluster as a snapshot`,
    remedy: ({ node }) => [
      step(`See the agent's log on ${node} for the reason.`),
      step('If the state is too large, remove resources that are not needed: ', hivemind`resource list`)
    ]
  }),

  'disk-rolled-back': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'critical',
    afterMs: 0,
    meaning:
      'The node started from an older copy of its disk, so the named volumes and guests may have lost ' + 'writes.',
    advice: 'Restore newer data if there is any, then delete the file shown.',
    cause: ({ node, names, period }: { node: string; names: readonly string[]; period: string; record: string }) =>
      `the disk of ${node} went back in time, so data written ${period} may be missing from ` +
      names.toSorted().slice(0, NAMES_MAX).join(', ') +
      (names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''),
    remedy: ({ node, record }) => [
      step('If the newer disk or a newer backup exists, restore the data from there.'),
      step(`Afterwards, or if you accept the older data, delete ${record} on ${node}`)
    ]
  }),

  'node-copied': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning: 'A snapshot or clone of the node was started within the last hour, and was refused.',
    advice: 'Delete the copy, or reset its agent and join it as a new node.',
    cause: ({ node, copy, original }: { node: string; copy: string; original: string | undefined }) =>
      `a copy of ${node} started at ${copy}, and was refused because ${node} still answers at ${original}`,
    remedy: () => [
      step('Delete the cloned machine, or reset its agent and join it as a new node.'),
      step('This problem clears when the copy has joined, or after an hour')
    ]
  }),

  'https-closed': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning: 'The agent cannot open its HTTPS port.',
    advice: 'Run `agent https on` with a different `--listen` or `--certificate`.',
    cause: ({ why }: { node: string; why: string }) => `the HTTPS port is closed: ${why}`,
    remedy: ({ node }) => [
      step(`On ${node}, choose another address or certificate: `, hivemind`agent https on OPTIONS`)
    ]
  }),

  'open-files': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning: "The agent's open file limit is too low for its connections.",
    advice: 'Raise the hard limit, which is `LimitNOFILE` in a systemd unit, and restart the agent.',
    cause: ({ node, allowed, needed, members }: { node: string; allowed: number; needed: number; members: number }) =>
      `${node} is limited to ${allowed} open files, but needs up to ${needed} for connections to ${members} ` +
      'members',
    remedy: ({ node }) => [
      step(`Raise the hard limit on ${node} (LimitNOFILE of its unit, or ulimit -Hn), and restart its agent`)
    ]
  }),

  'log-level-changed': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'info',
    meaning: 'The log level was changed for debugging.',
    advice: 'Run `debug log-level reset`.',
    cause: ({ level, until }: DebugSwitch & { level: string }) =>
      `the log level is ${level} until ${until ?? 'the agent stops'}`,
    remedy: ({ node }) => [step('', hivemind`debug log-level reset --on ${node}`)]
  }),

  'trace-on': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'info',
    meaning: 'The agent records a trace.',
    advice: 'Run `debug trace off`.',
    cause: ({ until }: DebugSwitch) => `the trace is on until ${until ?? 'the agent stops'}`,
    remedy: ({ node }) => [step('', hivemind`debug trace off --on ${node}`)]
  }),

  'log-forged': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'critical',
    adminOnly: true,
    afterMs: 0,
    meaning: 'The node received log entries that no voter signed.',
    advice: 'Find and remove the node that is running modified software.',
    cause: ({ node, relays }: { node: string; relays: readonly string[] }) =>
      `${node} received a log from ${relays.join(', ')} that no voter signed, and did not use it`,
    remedy: () => [
      step('One of these nodes, or an upstream relay, is running modified software.'),
      step('Find it, then: ', hivemind`node remove NODE`)
    ]
  }),

  'unknown-voters': defineProblem({
    about: ['node'],
    reporter: 'voter',
    severity: 'warning',
    adminOnly: true,
    meaning: 'A single member reports voters that this node does not know.',
    advice: 'If you changed the voters, run `agent start --peer` on the node.',
    cause: ({ node, witness }: { node: string; witness: string; address: string }) =>
      `${witness} reports different voters than ${node} knows, but no other member confirms this`,
    remedy: ({ node, address }) => [
      step(
        `If you changed the voters while ${node} was offline, run this on that node: `,
        hivemind`agent start --peer ${address}`
      )
    ]
  }),

  'old-log': defineProblem({
    about: ['node'],
    reporter: 'voter',
    severity: 'warning',
    meaning: "The node's log predates a recovery.",
    advice: 'Run `agent start --peer` there.',
    cause: ({ node, witness }: { node: string; witness: string | null; address: string }) =>
      `${node} has the log from before a recovery, ` +
      (witness === null ? 'and does not follow' : `says ${witness}, which is no voter in that log`),
    remedy: ({ node, address }) => [
      step(`If you recovered the cluster, run on ${node}: `, hivemind`agent start --peer ${address}`)
    ]
  }),

  'split-cluster': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'critical',
    adminOnly: true,
    meaning: 'Voters that were removed by a recovery are running as a second cluster.',
    advice: 'Stop their agents.',
    cause: (split: { node: string; witness: string } | { returned: readonly string[] }) =>
      'witness' in split
        ? `${split.witness} says that the cluster went on without ${split.node}, but no other member confirms ` +
          'this; writes on this node may be lost'
        : 'nodes removed by a recovery are still running with the old log, and may accept writes as a second ' +
          'cluster: ' +
          split.returned.join(', '),
    remedy: split =>
      'witness' in split
        ? [
            step(`On ${split.witness}, run: `, hivemind`epoch show`, '.'),
            step(`If it was recovered, run on ${split.node}: `, hivemind`agent stop`)
          ]
        : [
            step(`On ${split.returned.join(', ')}: `, hivemind`agent stop`, '.'),
            step('Keep the data directories if you need the writes that those nodes accepted')
          ]
  }),

  'entries-dropped': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    afterMs: 0,
    meaning: 'After a recovery, the node discarded entries that may have been acknowledged.',
    advice: 'Repeat the changes that you need, then delete the file shown.',
    cause: ({ node, count }: { node: string; count: number; files: readonly string[] }) =>
      `${node} discarded ${count} entries that are not in the cluster's log; they may have been acknowledged`,
    remedy: ({ files }) => [step(`Repeat the changes that you need, then move away or delete ${files.join(' and ')}`)]
  }),

  'process-failed': defineProblem({
    about: ['process'],
    reporter: 'own-node',
    severity: 'critical',
    meaning: 'A managed process has exited too often, no longer passes its check, or did not stop.',
    advice: 'Read `process logs`, then run `process start`.',
    cause: ({ name, why }: { name: string; why: string }) => `process ${name} has failed: ${why}`,
    remedy: ({ name }) => [
      step('Read its output (', hivemind`process logs ${name}`, ').'),
      step('Then: ', hivemind`process start ${name}`)
    ]
  })
}
