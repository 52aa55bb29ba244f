/**
 * The paths of all API routes. This is all that a client needs at run time: a short-lived command loads neither schemas
 * nor the validator.
 */

/** `probe` is open to everyone who can connect; `read` and `write` need authentication, except to sign in. */
export type Access = 'probe' | 'read' | 'write'

export interface RoutePath {
  readonly method: 'GET' | 'POST' | 'DELETE'
  /** Placeholders in braces, as in OpenAPI: `/v1/members/{name}`. */
  readonly path: `/${string}`
  readonly access: Access
}

const get = (path: `/${string}`, access: Access = 'read') => ({ method: 'GET', path, access }) as const
const post = (path: `/${string}`) => ({ method: 'POST', path, access: 'write' }) as const
const remove = (path: `/${string}`) => ({ method: 'DELETE', path, access: 'write' }) as const

export const PATHS = {
  'status': get('/v1/status'),
  'member-list': get('/v1/members'),
  'member-show': get('/v1/members/{name}'),
  'member-why': get('/v1/members/{name}/why'),
  'member-rename': post('/v1/members/{name}/rename'),
  'member-tag': post('/v1/members/{name}/tags'),
  'member-remove': remove('/v1/members/{name}'),
  'leave': post('/v1/leave'),
  'control-plane-list': get('/v1/control-plane'),
  'control-plane-load': get('/v1/control-plane/load'),
  'control-plane-transfer': post('/v1/control-plane/transfer'),
  'control-plane-add': post('/v1/control-plane/{name}'),
  'control-plane-replace': post('/v1/control-plane/{name}/replace'),
  'control-plane-remove': remove('/v1/control-plane/{name}'),
  'join-token-list': get('/v1/join-tokens'),
  'join-token-create': post('/v1/join-tokens'),
  'join-token-revoke': remove('/v1/join-tokens/{id}'),
  'join-request-list': get('/v1/join-requests'),
  'join-request-show': get('/v1/join-requests/{id}'),
  'join-request-approve': post('/v1/join-requests/{id}/approve'),
  'join-request-deny': post('/v1/join-requests/{id}/deny'),
  'resource-list': get('/v1/resources'),
  'resource-show': get('/v1/resources/{name}'),
  'resource-create': post('/v1/resources'),
  'resource-change': post('/v1/resources/{name}'),
  'resource-remove': remove('/v1/resources/{name}'),
  'resource-batch': post('/v1/resource-batches'),
  'kind-list': get('/v1/kinds'),
  'kind-show': get('/v1/kinds/{name}'),
  'kind-define': post('/v1/kinds'),
  'kind-remove': remove('/v1/kinds/{name}'),
  'role-list': get('/v1/roles'),
  'role-show': get('/v1/roles/{name}'),
  'role-enable': post('/v1/roles'),
  'role-update': post('/v1/roles/{name}/update'),
  'role-update-decide': post('/v1/roles/{name}/update/decide'),
  'role-describe': post('/v1/roles/{name}/describe'),
  'role-code-send': post('/v1/role-code/{sha256}'),
  'role-code-share': post('/v1/role-code/{sha256}/copies'),
  'role-look': get('/v1/roles/{name}/asks/{ask}'),
  'role-ask': post('/v1/roles/{name}/asks/{ask}'),
  'role-nodes': get('/v1/roles/{name}/nodes'),
  'role-facts': get('/v1/roles/{name}/facts'),
  'command-list': get('/v1/commands'),
  'role-disable': remove('/v1/roles/{name}'),
  'task-list': get('/v1/tasks'),
  'task-show': get('/v1/tasks/{id}'),
  'task-add': post('/v1/tasks'),
  'task-retry': post('/v1/tasks/{id}/retry'),
  'task-cancel': post('/v1/tasks/{id}/cancel'),
  'ledger-list': get('/v1/ledger'),
  'cron-list': get('/v1/cron'),
  'cron-show': get('/v1/cron/{name}'),
  'cron-add': post('/v1/cron'),
  'cron-remove': remove('/v1/cron/{name}'),
  'cron-pause': post('/v1/cron/{name}/pause'),
  'cron-run': post('/v1/cron/{name}/run'),
  'process-list': get('/v1/processes'),
  'process-show': get('/v1/processes/{name}'),
  'process-add': post('/v1/processes'),
  'process-want': post('/v1/processes/{name}/wanted'),
  'process-remove': remove('/v1/processes/{name}'),
  'process-lines': get('/v1/processes/{name}/lines'),
  'member-drain': post('/v1/members/{name}/drain'),
  'key-list': get('/v1/keys'),
  'key-show': get('/v1/keys/{key}'),
  'key-claim': post('/v1/keys'),
  'key-release': remove('/v1/keys/{key}'),
  'secret-list': get('/v1/secrets'),
  'secret-show': get('/v1/secrets/{name}'),
  'secret-set': post('/v1/secrets'),
  'secret-remove': remove('/v1/secrets/{name}'),
  'secret-rotate': post('/v1/secret-keys/rotate'),
  'secret-found': post('/v1/secret-keys/found'),
  'secret-unlock': post('/v1/secret-keys/unlock'),
  'broadcast-send': post('/v1/broadcasts'),
  'broadcast-watch': get('/v1/broadcasts/{topic}'),
  'epoch-show': get('/v1/epoch'),
  'epoch-bump': post('/v1/epoch/bump'),
  'config-list': get('/v1/config'),
  'config-set': post('/v1/config/{name}'),
  'config-unset': remove('/v1/config/{name}'),
  'log-append': post('/v1/log'),
  'log-read': get('/v1/log'),
  'log-follow': get('/v1/log/follow'),
  'log-search': get('/v1/log-search'),
  'log-show': get('/v1/log/{index}'),
  'why': get('/v1/why'),
  'joining-show': get('/v1/joining'),
  'joining-follow': get('/v1/joining/follow'),
  'state-export': get('/v1/state', 'write'),
  'backup-save': get('/v1/backup', 'write'),
  'debug-state': get('/v1/debug/state'),
  'debug-show': get('/v1/debug/settings'),
  'debug-set': post('/v1/debug/settings'),
  'debug-report': get('/v1/debug/report'),
  'agent-stop': post('/v1/agent/stop'),
  'https-show': get('/v1/https'),
  'https-set': post('/v1/https'),
  'access-show': get('/v1/access'),
  'login': post('/v1/login'),
  'logout': post('/v1/logout'),
  'sign-on-begin': post('/v1/sign-on'),
  'sign-on-finish': post('/v1/sign-on/{id}'),
  'openapi': get('/v1/openapi.json'),
  'change-follow': get('/v1/changes'),
  'problem-list': get('/v1/problems'),
  'problem-history': get('/v1/problems/history'),
  'problem-mute': post('/v1/problems/mute'),
  'problem-unmute': post('/v1/problems/unmute'),
  'prometheus-nodes': get('/v1/prometheus/nodes'),
  'prometheus-services': get('/v1/prometheus/services'),
  'service-list': get('/v1/services'),
  'usage-list': get('/v1/usage'),
  'livez': get('/livez', 'probe'),
  'readyz': get('/readyz', 'probe'),
  'healthz': get('/healthz'),
  'metrics': get('/metrics')
} as const satisfies Record<string, RoutePath>

export type RouteName = keyof typeof PATHS

export const METRICS_MEDIA = 'application/openmetrics-text; version=1.0.0; charset=utf-8'
/** Media types of routes with a text response, which is only available by HTTP. */
export const TEXT_ROUTES: ReadonlyMap<RouteName, string> = new Map([['metrics', METRICS_MEDIA]])
/** Routes that always respond with a stream. */
export const STREAM_ROUTES: ReadonlySet<RouteName> = new Set([
  'log-follow', 'joining-follow', 'broadcast-watch', 'backup-save', 'change-follow'
])

/** The version in the envelope of every response. */
export const API_VERSION = 'hivemind/v1'
