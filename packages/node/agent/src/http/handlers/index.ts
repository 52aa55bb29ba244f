// Made by `npm run fix` from the definitions in packages/sdk/api/src/routes; edit there.
import type { Handlers } from '../call/call.ts'
import { withCurrentState } from '../call/current-state.ts'
import { handlers as https } from './access/https.ts'
import { handlers as sessions } from './access/sessions.ts'
import { handlers as signOn } from './access/sign-on.ts'
import { handlers as agent } from './cluster/agent.ts'
import { handlers as broadcasts } from './cluster/broadcasts.ts'
import { handlers as config } from './cluster/config.ts'
import { handlers as controlPlane } from './cluster/control-plane.ts'
import { handlers as drain } from './cluster/drain.ts'
import { handlers as epoch } from './cluster/epoch.ts'
import { handlers as joining } from './cluster/joining.ts'
import { handlers as joins } from './cluster/joins.ts'
import { handlers as log } from './cluster/log.ts'
import { handlers as members } from './cluster/members.ts'
import { handlers as state } from './cluster/state.ts'
import { handlers as upgrade } from './cluster/upgrade.ts'
import { handlers as changes } from './monitoring/changes.ts'
import { handlers as debug } from './monitoring/debug.ts'
import { handlers as health } from './monitoring/health.ts'
import { handlers as metrics } from './monitoring/metrics.ts'
import { handlers as problems } from './monitoring/problems.ts'
import { handlers as status } from './monitoring/status.ts'
import { handlers as why } from './monitoring/why.ts'
import { handlers as eventTypes } from './registry/event-types.ts'
import { handlers as keys } from './registry/keys.ts'
import { handlers as kinds } from './registry/kinds.ts'
import { handlers as resources } from './registry/resources.ts'
import { handlers as secrets } from './registry/secrets.ts'
import { handlers as convergence } from './workloads/convergence.ts'
import { handlers as cron } from './workloads/cron.ts'
import { handlers as ledger } from './workloads/ledger.ts'
import { handlers as processes } from './workloads/processes.ts'
import { handlers as roleAsks } from './workloads/role-asks.ts'
import { handlers as roleCode } from './workloads/role-code.ts'
import { handlers as roleConsumers } from './workloads/role-consumers.ts'
import { handlers as roleHolders } from './workloads/role-holders.ts'
import { handlers as roleNodes } from './workloads/role-nodes.ts'
import { handlers as roles } from './workloads/roles.ts'
import { handlers as tasks } from './workloads/tasks.ts'

/** The handlers of all routes. */
export const HANDLERS: Handlers = withCurrentState({
  ...https,
  ...sessions,
  ...signOn,
  ...agent,
  ...broadcasts,
  ...config,
  ...controlPlane,
  ...drain,
  ...epoch,
  ...joining,
  ...joins,
  ...log,
  ...members,
  ...state,
  ...upgrade,
  ...changes,
  ...debug,
  ...health,
  ...metrics,
  ...problems,
  ...status,
  ...why,
  ...eventTypes,
  ...keys,
  ...kinds,
  ...resources,
  ...secrets,
  ...convergence,
  ...cron,
  ...ledger,
  ...processes,
  ...roleAsks,
  ...roleCode,
  ...roleConsumers,
  ...roleHolders,
  ...roleNodes,
  ...roles,
  ...tasks,
})
