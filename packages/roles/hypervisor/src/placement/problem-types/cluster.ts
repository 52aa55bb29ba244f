/** The types of problems of fencing, and of the security of the hypervisors. Pure. */
import { defineProblem, hivemind, step } from '@hivemind/role'
import { UNKNOWN_RUNC } from '../../shared/facts.ts'
import { TRANSFER_SECRET } from '../../shared/transfer-secret.ts'

const NAMES_SHOWN = 3

export interface OfNodes {
  readonly nodes: readonly string[]
}

export const clusterProblemTypes = {
  'fence-fails': defineProblem({
    about: ['node'],
    meaning: 'The node cannot be powered off.',
    advice: "Correct [the provider's token or the `fence` setting](../how-to/fencing.md).",
    cause: ({ name, reachable, error }: { name: string; reachable: boolean; error: string }) =>
      `${name} ${reachable ? 'could not be switched off if it were lost' : 'cannot be switched off'}: ${error}`,
    remedy: () => [step('Correct the provider\'s token or the "fence" setting: ', hivemind`role show placement`)],
    severity: {
      rule: 'critical if the node is lost, otherwise warning',
      of: ({ reachable }) => (reachable ? 'warning' : 'critical')
    }
  }),

  'failover-withheld': defineProblem({
    about: ['node'],
    severity: 'warning',
    meaning: 'A lost node does not fail over automatically.',
    advice: 'Switch it off, then run `volume promote` or `vm fence`.',
    cause: ({ name, obstacles }: { name: string; obstacles: readonly string[] }) =>
      `${name} does not fail over by itself: ${obstacles.join('; ')}`,
    remedy: ({ name }) => [
      step('Bring it back, or switch it off yourself.'),
      step('Then promote each volume with a standby (', hivemind`volume promote VOLUME`, ').'),
      step('For guests on a shared storage: ', hivemind`vm fence ${name} --reason TEXT`)
    ]
  }),

  'fence-unconfirmed': defineProblem({
    about: ['role'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'A restored or recovered cluster does not power off nodes.',
    advice: 'Set `fence.lineage` to the value in the remedy.',
    cause: (_lineage: string) =>
      'this cluster was restored or recovered, so it does not power off nodes or promote standbys automatically',
    remedy: lineage => [
      step('If no other cluster uses its machines: ', hivemind`role update placement --set fence.lineage=${lineage}`)
    ]
  }),

  'network-unencrypted': defineProblem({
    about: ['network'],
    severity: 'warning',
    impact: 'aside',
    adminOnly: true,
    meaning: "An unencrypted network crosses public addresses, or connects an application's replicas on several nodes.",
    advice: 'Move its guests to an [encrypted network](../how-to/guest-networks.md#encryption).',
    cause: ({ name, nodes, isPublic }: OfNodes & { name: string; isIsolated: boolean; isPublic: boolean }) =>
      `network ${name} is not encrypted, and ${isPublic ? 'crosses the public addresses of' : 'spans the nodes'} ` +
      `${nodes.slice(0, 5).join(', ')}${nodes.length > 5 ? ' and others' : ''}: anyone on the path can read and forge its frames`,
    remedy: ({ isIsolated }) =>
      isIsolated
        ? [
            step(
              'Install wireguard-tools on the hypervisors. Then give its services a new network in their Compose file, ' +
                'such as "networks: [encrypted]", and apply the file.'
            )
          ]
        : [step('Move its guests to an encrypted one: ', hivemind`network add NAME SUBNET --encrypted`)]
  }),

  'transfer-key-fails': defineProblem({
    about: ['secret'],
    severity: 'warning',
    adminOnly: true,
    meaning: "The hypervisors' transfer key cannot be read, created or rotated, so a removed node may still have it.",
    advice: 'Fix the reported cause, or set `placement.transfer` again.',
    cause: (why: string) =>
      'the key that hypervisors use to exchange images and disks cannot be kept up to date, so it may be missing, or ' +
      `known to a removed node: ${why}`,
    remedy: () => [
      step('The role retries every ten seconds.'),
      step(
        'If the key cannot be read, pipe 32 random bytes into: ',
        hivemind`secret set ${TRANSFER_SECRET} --roles placement,hypervisor`
      )
    ]
  }),

  'runc-escapes': defineProblem({
    about: ['runc'],
    severity: 'warning',
    adminOnly: true,
    meaning:
      'The cluster has operators or deployer tokens, and a malicious image could escape from this version of runc.',
    advice:
      '[Install a newer runc](../how-to/containers.md#a-runc-without-known-escapes), and set its ' +
      'path in the `runc` setting.',
    cause: ({ version, escapes, nodes }: OfNodes & { version: string; escapes: readonly string[] }) => {
      const more = nodes.length > NAMES_SHOWN ? ` and ${nodes.length - NAMES_SHOWN} more` : ''
      const found =
        version === UNKNOWN_RUNC
          ? '"runc --version" does not report a version that is safe from known escapes'
          : `runc ${version} has known escapes (${escapes.join(', ')})`
      return `${found}, so a malicious image may become root on ${nodes.slice(0, NAMES_SHOWN).join(', ')}${more}`
    },
    remedy: () => [
      step(
        'Put runc 1.4.3 or later from https://github.com/opencontainers/runc/releases on each hypervisor as ' +
          '/usr/local/sbin/runc, make it executable, and run: ',
        hivemind`role update hypervisor --set runc=/usr/local/sbin/runc`
      )
    ]
  })
}
