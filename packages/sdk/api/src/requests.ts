/**
 * The parameters of each route: path, query and body. An agent only needs these schemas at run time. Those of the
 * responses, in contract.ts, are three times as much to build.
 */
import * as z from 'zod'
import type { RouteName } from './paths.ts'
import * as access from './requests/access.ts'
import * as broadcasts from './requests/broadcasts.ts'
import * as config from './requests/config.ts'
import * as cron from './requests/cron.ts'
import * as debug from './requests/debug.ts'
import * as epoch from './requests/epoch.ts'
import * as health from './requests/health.ts'
import * as joins from './requests/joins.ts'
import * as log from './requests/log.ts'
import * as members from './requests/members.ts'
import * as processes from './requests/processes.ts'
import * as registry from './requests/registry.ts'
import * as roles from './requests/roles.ts'
import * as secrets from './requests/secrets.ts'
import * as tasks from './requests/tasks.ts'
import { label } from './schemas/primitive.ts'

export { usageSample } from './requests/health.ts'

export interface RouteRequest {
  readonly params?: z.ZodType
  readonly query?: z.ZodType
  readonly body?: z.ZodType
}

const byName = z.strictObject({ name: label })
const byId = z.strictObject({ id: label })
const byKey = z.strictObject({ key: registry.key })
const byProcess = z.strictObject({ name: processes.processRef })
const byResource = z.strictObject({ name: registry.resourceRef })
const byRole = z.strictObject({ name: roles.roleName })

const requests = {
  'member-list': { query: members.memberQuery },
  'member-show': { params: byName },
  'member-why': { params: byName },
  'member-rename': { params: byName, body: members.renameBody },
  'member-tag': { params: byName, body: members.tagBody },
  'member-remove': { params: byName, query: members.removeQuery },
  'leave': { body: members.leaveBody },
  'control-plane-add': { params: byName, body: members.reasonBody },
  'control-plane-remove': { params: byName, query: members.reasonQuery },
  'control-plane-replace': { params: byName, body: members.replaceBody },
  'control-plane-transfer': { body: members.transferBody },
  'join-token-create': { body: joins.joinTokenBody },
  'join-token-revoke': { params: byId, query: members.reasonQuery },
  'join-request-list': { query: joins.joinRequestQuery },
  'join-request-show': { params: byId },
  'join-request-approve': { params: byId, body: members.reasonBody },
  'join-request-deny': { params: byId, body: joins.denyBody },
  'broadcast-send': { body: broadcasts.broadcastBody },
  'broadcast-watch': { params: broadcasts.topicParams },
  'epoch-bump': { body: epoch.epochBumpBody },
  'config-set': { params: byName, body: config.settingBody },
  'config-unset': { params: byName, query: members.reasonQuery },
  'log-append': { body: log.appendBody },
  'log-read': { query: log.logQuery },
  'log-follow': { query: log.followQuery },
  'log-search': { query: log.searchQuery },
  'why': { query: log.whyQuery },
  'log-show': { params: log.indexParams, query: log.showQuery },
  'debug-show': { query: debug.debugQuery },
  'debug-set': { body: debug.debugBody },
  'debug-report': { query: debug.debugQuery },
  'agent-stop': { body: members.reasonBody },
  'problem-history': { query: health.problemHistoryQuery },
  'livez': { query: health.healthQuery },
  'readyz': { query: health.healthQuery },
  'healthz': { query: health.healthQuery },
  'problem-mute': { body: health.muteBody },
  'problem-unmute': { body: health.unmuteBody },
  'metrics': { query: health.metricsQuery },
  'prometheus-services': { query: health.serviceTargetsQuery },
  'service-list': { query: health.serviceTargetsQuery },
  'usage-list': { query: health.usageQuery },
  'process-list': { query: processes.processQuery },
  'process-show': { params: byProcess },
  'process-add': { body: processes.processBody },
  'process-want': { params: byProcess, body: processes.wantedBody },
  'process-remove': { params: byProcess, query: processes.processRemoveQuery },
  'process-lines': { params: byProcess, query: processes.printedQuery },
  'member-drain': { params: byName, body: processes.drainBody },
  'resource-list': { query: registry.resourceQuery },
  'resource-show': { params: byResource },
  'resource-create': { body: registry.resourceBody },
  'resource-change': { params: byResource, body: registry.resourceChange },
  'resource-remove': { params: byResource, query: registry.resourceRemoveQuery },
  'resource-batch': { body: registry.resourceBatchBody },
  'kind-show': { params: registry.kindParams },
  'kind-define': { body: registry.kindBody },
  'kind-remove': { params: registry.kindParams, query: registry.kindRemoveQuery },
  'key-list': { query: registry.keyQuery },
  'key-show': { params: byKey },
  'key-claim': { body: registry.keyBody },
  'key-release': { params: byKey, query: registry.keyReleaseQuery },
  'role-show': { params: byRole },
  'role-enable': { body: roles.roleBody },
  'role-update': { params: byRole, body: roles.roleUpdateBody },
  'role-update-decide': { params: byRole, body: roles.roleDecideBody },
  'role-describe': { params: byRole, body: z.strictObject({}) },
  'role-code-send': { params: roles.codeParams, body: roles.codeBody },
  'role-code-share': { params: roles.codeParams, body: roles.codeShareBody },
  'role-look': { params: roles.askParams, query: roles.askQuery },
  'role-ask': { params: roles.askParams, body: roles.askBody },
  'role-nodes': { params: byRole, query: roles.onQuery },
  'role-facts': { params: byRole },
  'command-list': { query: roles.commandQuery },
  'role-disable': { params: byRole, query: roles.roleQuery },
  'task-list': { query: tasks.taskQuery },
  'task-show': { params: byId, query: tasks.taskShowQuery },
  'task-add': { body: tasks.taskBody },
  'task-retry': { params: byId, body: tasks.taskReasonBody },
  'task-cancel': { params: byId, body: tasks.taskReasonBody },
  'cron-show': { params: byName },
  'cron-add': { body: cron.cronBody },
  'cron-remove': { params: byName, query: members.reasonQuery },
  'cron-pause': { params: byName, body: cron.cronPauseBody },
  'cron-run': { params: byName, body: tasks.taskReasonBody },
  'secret-show': { params: secrets.secretParams },
  'secret-set': { body: secrets.secretBody },
  'secret-remove': { params: secrets.secretParams, query: members.reasonQuery },
  'secret-rotate': { body: secrets.secretRotateBody },
  'secret-found': { body: z.strictObject({}) },
  'secret-unlock': { body: secrets.secretUnlockBody },
  'access-show': { query: access.accessQuery },
  'login': { body: access.loginBody },
  'logout': { body: access.logoutBody },
  'sign-on-begin': { body: access.signOnBeginBody },
  'sign-on-finish': { params: access.signOnParams, body: access.signOnBody },
  'https-set': { body: access.httpsBody },
  'ledger-list': { query: tasks.ledgerQuery }
} as const satisfies Partial<Record<RouteName, RouteRequest>>

export type Requests = typeof requests

/** The parameters of a route. A route that is not in the table has none. */
export const requestOf = (name: RouteName): RouteRequest => name in requests ? requests[name as keyof Requests] : {}
