/**
 * The table of the requests that a role's process sends to its agent. Each entry says what becomes of the request when
 * the role may not change anything.
 */

interface RoleRequest {
  /** In a dry run it is sent as usual, answered with null, replaced by a check (runner/host.ts), or refused. */
  readonly dryRun: 'sent' | 'skipped' | 'simulated' | 'refused'
  /** Whether a process may send it on a node that does not hold the role. */
  readonly standby?: true
}

const REQUESTS = {
  resource: { dryRun: 'simulated', standby: true },
  events: { dryRun: 'sent', standby: true },
  addresses: { dryRun: 'sent' },
  problems: { dryRun: 'sent' },
  refresh: { dryRun: 'sent' },
  silence: { dryRun: 'sent' },
  secret: { dryRun: 'sent' },
  'last-sequence': { dryRun: 'sent' },
  'last-follow-up': { dryRun: 'refused' },
  'node-needs': { dryRun: 'refused' },
  'propose-all': { dryRun: 'simulated' },
  'check-all': { dryRun: 'refused' },
  'secret-write': { dryRun: 'skipped' },
  broadcast: { dryRun: 'skipped' },
  membership: { dryRun: 'refused' },
  process: { dryRun: 'refused' },
  serve: { dryRun: 'refused' },
  'backup-save': { dryRun: 'refused' },
  'recovery-keys': { dryRun: 'refused' }
} as const satisfies Record<string, RoleRequest>

export type RequestName = keyof typeof REQUESTS

export const requestNamed = (name: RequestName): RoleRequest => REQUESTS[name]

export type SendRequest = (name: RequestName, input: unknown) => Promise<unknown>
