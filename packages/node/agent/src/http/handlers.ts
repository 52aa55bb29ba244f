/** The handler of each route. TypeScript reports a route of the contract that has none. */
import { showAccess } from './routes/access.ts'
import * as broadcasts from './routes/broadcasts.ts'
import { followChanges } from './routes/changes.ts'
import * as config from './routes/config.ts'
import * as controlPlane from './routes/control-plane.ts'
import * as cron from './routes/cron.ts'
import * as debug from './routes/debug.ts'
import { bumpEpoch, showEpoch } from './routes/epoch.ts'
import * as health from './routes/health.ts'
import { setHttps, showHttps } from './routes/https.ts'
import { followJoining, showJoining } from './routes/join-progress.ts'
import * as joins from './routes/join-requests.ts'
import * as keys from './routes/keys.ts'
import * as kinds from './routes/kinds.ts'
import { appendEvents, readLog, showEntry } from './routes/log.ts'
import { searchLog } from './routes/log-search.ts'
import { followLog } from './routes/log-stream.ts'
import { signIn, signOut } from './routes/login.ts'
import * as members from './routes/members.ts'
import * as monitoring from './routes/monitoring.ts'
import * as mutes from './routes/mutes.ts'
import { showDocument } from './routes/openapi.ts'
import * as processes from './routes/processes.ts'
import { writeResources } from './routes/resource-batch.ts'
import * as registry from './routes/resources.ts'
import { askRole, queryRole } from './routes/role-asks.ts'
import * as roleCode from './routes/role-code.ts'
import { listCommands, listRoleFacts, listRoleNodes } from './routes/role-nodes.ts'
import * as roles from './routes/roles.ts'
import * as secrets from './routes/secrets.ts'
import { listServices } from './routes/services.ts'
import { beginSignOn, finishSignOn } from './routes/sign-on.ts'
import * as state from './routes/state.ts'
import { showDebugState, showStatus, stopAgent } from './routes/status.ts'
import * as tasks from './routes/tasks.ts'
import { listUsage } from './routes/usage.ts'
import { explainObject } from './routes/why.ts'
import type { Handlers } from './service.ts'

export const handlers: Handlers = {
  'status': showStatus,
  'member-list': members.listMembers,
  'member-show': members.showMember,
  'member-why': members.whyMember,
  'member-rename': members.renameMember,
  'member-tag': members.tagMember,
  'member-remove': members.removeMember,
  'leave': members.leave,
  'control-plane-list': controlPlane.listControlPlane,
  'control-plane-load': controlPlane.showControlPlaneLoad,
  'control-plane-transfer': controlPlane.transferLeadership,
  'control-plane-add': controlPlane.addToControlPlane,
  'control-plane-replace': controlPlane.replaceInControlPlane,
  'control-plane-remove': controlPlane.removeFromControlPlane,
  'join-token-list': joins.listTokens,
  'join-token-create': joins.createToken,
  'join-token-revoke': joins.revokeToken,
  'join-request-list': joins.listRequests,
  'join-request-show': joins.showRequest,
  'join-request-approve': joins.approveRequest,
  'join-request-deny': joins.denyRequest,
  'resource-list': registry.listResources,
  'resource-show': registry.showResource,
  'resource-create': registry.createResource,
  'resource-batch': writeResources,
  'resource-change': registry.changeResource,
  'resource-remove': registry.removeResource,
  'role-list': roles.listRoles,
  'role-show': roles.showRole,
  'role-enable': roles.enableRole,
  'role-update': roles.updateRole,
  'role-update-decide': roles.decideUpdate,
  'role-describe': roles.describeEnabled,
  'role-code-send': roleCode.receiveCode,
  'role-code-share': roleCode.shareCode,
  'role-look': queryRole,
  'role-ask': askRole,
  'role-nodes': listRoleNodes,
  'role-facts': listRoleFacts,
  'command-list': listCommands,
  'role-disable': roles.disableRole,
  'task-list': tasks.listTasks,
  'task-show': tasks.showTask,
  'task-add': tasks.addTask,
  'task-retry': tasks.retryTask,
  'task-cancel': tasks.cancelTask,
  'ledger-list': tasks.listLedger,
  'cron-list': cron.listJobs,
  'cron-show': cron.showJob,
  'cron-add': cron.addJob,
  'cron-remove': cron.removeJob,
  'cron-pause': cron.pauseJob,
  'cron-run': cron.runJob,
  'process-list': processes.listProcesses,
  'process-show': processes.showProcess,
  'process-add': processes.addProcesses,
  'process-want': processes.wantProcess,
  'process-remove': processes.removeProcess,
  'process-lines': processes.showLines,
  'member-drain': members.drainMember,
  'kind-list': kinds.listKinds,
  'kind-show': kinds.showKind,
  'kind-define': kinds.defineKind,
  'kind-remove': kinds.removeKind,
  'key-list': keys.listKeys,
  'key-show': keys.showKey,
  'key-claim': keys.claimKey,
  'key-release': keys.releaseKey,
  'secret-list': secrets.listSecrets,
  'secret-show': secrets.showSecret,
  'secret-set': secrets.setSecret,
  'secret-remove': secrets.removeSecret,
  'secret-rotate': secrets.rotateKey,
  'secret-found': secrets.foundKey,
  'secret-unlock': secrets.unlockSecrets,
  'broadcast-send': broadcasts.sendBroadcast,
  'broadcast-watch': broadcasts.watchBroadcasts,
  'epoch-show': showEpoch,
  'epoch-bump': bumpEpoch,
  'config-list': config.listSettings,
  'config-set': config.setSetting,
  'config-unset': config.unsetSetting,
  'log-append': appendEvents,
  'log-read': readLog,
  'log-follow': followLog,
  'log-search': searchLog,
  'log-show': showEntry,
  'why': explainObject,
  'joining-show': showJoining,
  'joining-follow': followJoining,
  'state-export': state.exportState,
  'backup-save': state.saveBackup,
  'debug-state': showDebugState,
  'debug-show': debug.showDebug,
  'debug-set': debug.setDebug,
  'debug-report': debug.showReport,
  'agent-stop': stopAgent,
  'sign-on-begin': beginSignOn,
  'sign-on-finish': finishSignOn,
  'https-show': showHttps,
  'https-set': setHttps,
  'access-show': showAccess,
  'login': signIn,
  'logout': signOut,
  'openapi': showDocument,
  'livez': health.showLive,
  'readyz': health.showReady,
  'healthz': health.showHealth,
  'metrics': monitoring.showMetrics,
  'change-follow': followChanges,
  'problem-history': monitoring.listEndedProblems,
  'problem-list': monitoring.listProblems,
  'problem-mute': mutes.muteProblem,
  'problem-unmute': mutes.unmuteProblem,
  'prometheus-nodes': monitoring.listNodeTargets,
  'service-list': listServices,
  'usage-list': listUsage,
  'prometheus-services': monitoring.listServiceTargets
}
