// Made by `npm run fix` from the definitions in packages/sdk/api/src/routes; edit there.
import type { RouteName } from '@hivemind/api'

/** The routes that the file of each noun defines. */
export interface RoutesByNoun {
  'https': 'https-show' | 'https-list' | 'https-set'
  'sessions': 'access-show' | 'login' | 'logout'
  'sign-on': 'sign-on-begin' | 'sign-on-finish'
  'agent': 'agent-stop' | 'openapi'
  'broadcasts': 'broadcast-send' | 'broadcast-watch'
  'config': 'config-list' | 'config-set' | 'config-unset'
  'control-plane': 'control-plane-list' | 'control-plane-load' | 'control-plane-add' | 'control-plane-remove' | 'control-plane-replace' | 'control-plane-transfer'
  'drain': 'member-drain' | 'member-teardown'
  'epoch': 'epoch-show' | 'epoch-bump'
  'joining': 'joining-show' | 'joining-follow'
  'joins': 'join-token-list' | 'join-token-create' | 'join-token-revoke' | 'join-request-list' | 'join-request-show' | 'join-request-approve' | 'join-request-deny'
  'log': 'log-append' | 'log-read' | 'log-follow' | 'log-search' | 'log-show'
  'members': 'member-list' | 'member-show' | 'member-why' | 'member-rename' | 'member-tag' | 'member-remove' | 'leave'
  'state': 'state-export' | 'backup-save' | 'backup-resume'
  'upgrade': 'upgrade-finish'
  'changes': 'change-follow'
  'debug': 'debug-state' | 'debug-show' | 'debug-set' | 'debug-report'
  'health': 'livez' | 'readyz' | 'healthz'
  'metrics': 'metrics' | 'service-list' | 'usage-list' | 'prometheus-nodes' | 'prometheus-services'
  'problems': 'problem-list' | 'problem-mute' | 'problem-unmute' | 'problem-history'
  'status': 'status'
  'why': 'why'
  'event-types': 'event-type-list' | 'event-type-show' | 'event-type-remove'
  'keys': 'key-list' | 'key-show' | 'key-claim' | 'key-release'
  'kinds': 'kind-list' | 'kind-show' | 'kind-define' | 'kind-remove'
  'resources': 'resource-list' | 'resource-show' | 'resource-create' | 'resource-change' | 'resource-remove' | 'resource-batch'
  'secrets': 'secret-list' | 'secret-show' | 'secret-set' | 'secret-remove' | 'secret-rotate' | 'secret-found' | 'secret-unlock'
  'convergence': 'convergence-wait'
  'cron': 'cron-list' | 'cron-show' | 'cron-add' | 'cron-remove' | 'cron-pause' | 'cron-run'
  'ledger': 'ledger-list'
  'processes': 'process-list' | 'process-show' | 'process-add' | 'process-want' | 'process-update' | 'process-remove' | 'process-lines'
  'role-asks': 'role-look' | 'role-ask'
  'role-code': 'role-code-send' | 'role-code-share'
  'role-consumers': 'role-backlogs' | 'role-seek'
  'role-holders': 'role-restart' | 'role-move'
  'role-nodes': 'role-nodes' | 'role-facts' | 'command-list'
  'roles': 'role-list' | 'role-show' | 'role-enable' | 'role-update' | 'role-update-decide' | 'role-describe' | 'role-disable'
  'tasks': 'task-list' | 'task-show' | 'task-add' | 'task-retry' | 'task-cancel'
}

/** The routes with `openToMonitors`. */
export const MONITOR_ROUTES: ReadonlySet<RouteName> = new Set([
  'healthz',
  'metrics',
  'prometheus-nodes',
  'prometheus-services',
])

/** The routes with `needsNoVoter`. */
export const WRITES_WITHOUT_VOTER: ReadonlySet<RouteName> = new Set([
  'leave',
  'key-claim',
  'key-release',
  'login',
  'logout',
  'https-set',
  'log-append',
  'broadcast-send',
  'state-export',
  'backup-save',
  'debug-set',
  'agent-stop',
])
