/**
 * What ends when no node is left to run a shipped role. It is here and not in the roles, because a role that hangs, or
 * that runs an earlier release, cannot tell. Pure.
 */

export interface Outage {
  /** It completes "this ...". */
  readonly loss: string
  /** If set, nothing is lost without resources of this kind, and their names follow the text. */
  readonly kind?: string
  /** Set if each of the role's secrets is then a problem: what the role does with one, and what users call it. */
  readonly secrets?: { readonly verb: string; readonly noun: string }
}

/** Null for a role whose hook `losses` says it. */
export const OUTAGES: Readonly<Record<string, Outage | null>> = {
  accounts: { kind: 'user', loss: 'stops enforcing the quotas of these users' },
  certificates: { kind: 'certificate', loss: 'leaves these certificates to expire' },
  dns: { loss: 'stops the last name server, so the names in its zones no longer resolve' },
  fleet: null,
  'floating-ip': { kind: 'address', loss: 'takes these floating addresses out of service' },
  'hivemind-backup': { loss: 'ends all scheduled backups' },
  'hivemind-deployer': null,
  'hivemind-notifier': {
    loss: 'ends all notices, so nobody is told about problems',
    secrets: { verb: 'sends alerts or heartbeats to', noun: 'receiver' }
  },
  host: { loss: 'takes all services of "service register" out of DNS and routes' },
  hypervisor: null,
  nginx: { kind: 'route', loss: 'takes down every site and published port' },
  'package-server': { kind: 'package', loss: 'leaves new machines of pools without these packages' },
  placement: { kind: 'vm', loss: 'ends the placement of new replicas, and the moves and failover of these guests' },
  'ssh-proxy': { kind: 'user', loss: 'ends the SSH access of these users' }
}

const NAMES_SHOWN = 5

/** @param names - of the resources of its kind */
export function outageLines({ loss, kind }: Outage, names: readonly string[]): string[] {
  if (kind === undefined) return [loss]
  const more = names.length > NAMES_SHOWN ? ' and others' : ''
  return names.length === 0 ? [] : [`${loss}: ${names.slice(0, NAMES_SHOWN).join(', ')}${more}`]
}
