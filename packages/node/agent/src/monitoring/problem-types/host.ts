/** The types of problems that the checks of a host find. Pure. */
import { basename } from 'node:path'
import { defineProblem, hivemind, type Step, step } from '@hivemind/base'
import { timeText } from '../../os/time.ts'

const NAMES_SHOWN = 4

export interface ClockOffset {
  readonly voter: string
  readonly aheadMs: number
}

const offsetText = ({ voter, aheadMs }: ClockOffset): string =>
  `${Math.round(Math.abs(aheadMs) / 1_000)} s ${aheadMs > 0 ? 'ahead of' : 'behind'} ${voter}`

/** What has to restart. A `helper` is any other program of a role, and has no command of its own. */
export interface Owner {
  readonly kind: 'agent' | 'role' | 'process' | 'guest' | 'helper'
  readonly name: string
}
export interface Outdated extends Owner {
  readonly files: readonly string[]
}

function listOf(texts: readonly string[]): string {
  const all = [...new Set(texts)]
  return (
    all.slice(0, NAMES_SHOWN).join(', ') + (all.length > NAMES_SHOWN ? `, and ${all.length - NAMES_SHOWN} more` : '')
  )
}

function restartSteps(node: string, outdated: readonly Owner[]): readonly Step[] {
  const commands = [
    ...new Map(
      outdated.map(({ kind, name }) => [
        `${kind}/${name}`,
        {
          agent: ['systemctl', 'restart', 'hivemind.service'],
          role: hivemind`role restart ${name} --on ${node}`,
          process: hivemind`process restart ${name}`,
          guest: hivemind`vm reboot ${name}`,
          helper: undefined
        }[kind]
      ])
    ).values()
  ]
  if (commands.includes(undefined) || commands.length > NAMES_SHOWN) {
    return [
      step('When convenient, drain the node (', hivemind`node drain ${node}`, '),'),
      step('reboot it, and end the drain (', hivemind`node drain ${node} --undo`, ')')
    ]
  }
  return commands.map((command, at) =>
    step(at === 0 ? `When convenient, run on ${node}: ` : '', command, at < commands.length - 1 ? ';' : '')
  )
}

const CREDENTIALS = {
  certificate: 'the certificate of the HTTPS port of',
  'join-token': 'the join token',
  'access-token': 'the access token'
} as const

export interface Expiry {
  readonly kind: keyof typeof CREDENTIALS
  /** Of the token, or of the certificate's node. */
  readonly name: string
  readonly expiresAt: number
  readonly now: number
  /** These three describe an access token. */
  readonly owner?: string
  readonly isOfSetup?: boolean
  readonly isUnused?: boolean
}

function renewalSteps({ kind, name, owner, isOfSetup }: Expiry): readonly Step[] {
  if (kind === 'certificate') {
    return [
      step(`Renew the certificate files on ${name}. The agent reloads them within a minute.`),
      step('To see them: ', hivemind`agent https`)
    ]
  }
  if (kind === 'join-token') {
    return [
      step('If machines still use this token to join, create a new one (', hivemind`join-token create OPTIONS`, ').'),
      step('Then: ', hivemind`join-token revoke ${name}`)
    ]
  }
  const revoke = (when: string): Step => step(`${when}: `, hivemind`access-token revoke ${name}`)
  if (owner)
    return [step(`Have ${owner} sign in with a new link (`, hivemind`person link ${owner}`, ').'), revoke('Then')]
  return isOfSetup
    ? [
        step('Renew it on the computer where it is stored (', hivemind`setup MACHINE`, ').'),
        revoke('If nobody needs it')
      ]
    : [
        step('Give the program that uses it a new token (', hivemind`access-token create NAME OPTIONS`, ').'),
        revoke('Then')
      ]
}

export const HOST_TYPES = {
  'data-directory-fails': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'critical',
    meaning: "The data directory was deleted or replaced, is read-only, or is missing the node's settings, key or log.",
    advice: 'Restore it before the agent restarts, or replace the node.',
    cause: ({ node, fault }: { node: string; fault: string }) =>
      `the data directory of ${node} cannot be used: ${fault}`,
    remedy: ({ node }) => [
      step(
        `Restore it or remount it read-write before the agent of ${node} restarts, and look for disk errors in ` +
          'dmesg.'
      ),
      step('If its files are lost, replace the node')
    ]
  }),

  'clock-differs': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning: "The node's clock [differs from the voters'](evidence.md#nodes-and-roles).",
    advice: 'Turn on NTP.',
    cause: ({ node, offsets }: { node: string; offsets: readonly ClockOffset[] }) =>
      `the clock of ${node} is ${offsets.map(offsetText).join(' and ')}`,
    remedy: ({ node }) => [
      step(`Synchronise the clocks of ${node} and of the voters: `, ['timedatectl', 'set-ntp', 'true'])
    ]
  }),

  // It is only `info`, because unattended upgrades replace libraries every few weeks.
  'programs-outdated': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'info',
    meaning: 'Processes [still run files](evidence.md#outdated-programs) that a package has replaced.',
    advice: 'Restart them, or drain and reboot the node.',
    cause: ({ node, outdated }: { node: string; outdated: readonly Outdated[] }) => {
      const names = outdated.map(({ kind, name }) => (kind === 'agent' || kind === 'helper' ? name : `${kind} ${name}`))
      const files = outdated.flatMap(one => one.files).map(path => basename(path))
      return `${node} still runs outdated versions of updated files (${listOf(files)}) in ${listOf(names)}`
    },
    remedy: ({ node, outdated }) => restartSteps(node, outdated)
  }),

  'expires-soon': defineProblem({
    about: ['access-token', 'join-token', 'node'],
    reporter: 'own-node',
    severity: {
      rule: '[mostly warning](evidence.md#what-expires)',
      of: one =>
        one.kind === 'certificate' && one.now >= one.expiresAt ? 'critical' : one.isUnused ? 'info' : 'warning'
    },
    meaning: 'A token or the certificate of the HTTPS port expires soon, or has expired.',
    advice: "Replace the token and revoke the old one, or renew the certificate's files.",
    cause: ({ kind, name, expiresAt, now }: Expiry) =>
      `${CREDENTIALS[kind]} ${name} ` +
      `${now < expiresAt ? 'expires' : 'expired'} at ${timeText(expiresAt).replace(/\.\d+/, '')}`,
    remedy: renewalSteps
  }),

  'address-lost': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'critical',
    meaning: 'The machine no longer has [an address on which its agent listens](evidence.md#addresses-and-sockets).',
    advice:
      'Restore the address, or [start the agent with another ' +
      '`--listen`](../how-to/nodes.md#use-nat-or-change-an-address).',
    cause: ({ node, lost }: { node: string; lost: readonly string[] }) =>
      `${node} listens on ${lost.join(', ')}, which is no longer assigned to the machine, so other nodes cannot ` +
      'connect there',
    remedy: ({ node }) => [
      step('Restore that address on the machine.'),
      step(`Or run on ${node}: `, hivemind`agent stop`, ','),
      step('and then with its new address: ', hivemind`agent start --listen ADDRESS`)
    ]
  }),

  'default-route-lost': defineProblem({
    about: ['node'],
    reporter: 'own-node',
    severity: 'warning',
    meaning: 'The machine has lost [its default route](evidence.md#addresses-and-sockets).',
    advice: 'Add it again, or restart the agent if that was intended.',
    cause: ({ node, device }: { node: string; device: string }) =>
      `${node} has lost its default route through ${device}, which it and its guests need to reach other networks`,
    remedy: ({ node, device }) => [
      step(
        `On ${node}, apply the network configuration again, or add the route (`,
        ['ip', 'route', 'add', 'default', 'via', 'GATEWAY', 'dev', device],
        ').'
      ),
      step('If it was removed on purpose, restart the agent there.')
    ]
  })
}
