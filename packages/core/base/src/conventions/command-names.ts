/**
 * Names that commands of roles cannot have.
 *
 * Pure.
 */

/** First words that `hivemind` has always had. A team may have used any other, so this list never grows. */
export const BUILT_IN_COMMANDS: readonly string[] = [
  'access-token', 'agent', 'agents', 'auth', 'backup', 'backups', 'broadcast', 'completion', 'config', 'context',
  'cp', 'cron', 'debug', 'dns', 'doctor', 'epoch', 'epochs', 'help', 'init', 'join', 'join-request', 'join-requests',
  'join-token', 'join-tokens', 'key', 'keys', 'kind', 'lab', 'labs', 'leave', 'log', 'logs', 'member', 'members',
  'node', 'nodes', 'person', 'process', 'processes', 'recover', 'recovery', 'requests', 'resource', 'resources',
  'role', 'roles', 'secret', 'secrets', 'service', 'state', 'status', 'task', 'tokens', 'upgrade', 'version', 'voters'
]

/** Options of every command, and those that the commands of all roles have. `context` is not reserved. */
export const GLOBAL_OPTIONS: readonly string[] = [
  'data-dir', 'addr', 'output', 'json', 'no-color', 'ascii', 'timeout', 'watch', 'help', 'version', 'on'
]
