// Made by `npm run fix` from the definitions in packages/sdk/api/src/routes; edit there.
import { routes as https } from './access/https.ts'
import { routes as sessions } from './access/sessions.ts'
import { routes as signOn } from './access/sign-on.ts'
import { routes as agent } from './cluster/agent.ts'
import { routes as broadcasts } from './cluster/broadcasts.ts'
import { routes as config } from './cluster/config.ts'
import { routes as controlPlane } from './cluster/control-plane.ts'
import { routes as drain } from './cluster/drain.ts'
import { routes as epoch } from './cluster/epoch.ts'
import { routes as joining } from './cluster/joining.ts'
import { routes as joins } from './cluster/joins.ts'
import { routes as log } from './cluster/log.ts'
import { routes as members } from './cluster/members.ts'
import { routes as state } from './cluster/state.ts'
import { routes as upgrade } from './cluster/upgrade.ts'
import { routes as changes } from './monitoring/changes.ts'
import { routes as debug } from './monitoring/debug.ts'
import { routes as health } from './monitoring/health.ts'
import { routes as metrics } from './monitoring/metrics.ts'
import { routes as problems } from './monitoring/problems.ts'
import { routes as status } from './monitoring/status.ts'
import { routes as why } from './monitoring/why.ts'
import { routes as eventTypes } from './registry/event-types.ts'
import { routes as keys } from './registry/keys.ts'
import { routes as kinds } from './registry/kinds.ts'
import { routes as resources } from './registry/resources.ts'
import { routes as secrets } from './registry/secrets.ts'
import { routes as convergence } from './workloads/convergence.ts'
import { routes as cron } from './workloads/cron.ts'
import { routes as ledger } from './workloads/ledger.ts'
import { routes as processes } from './workloads/processes.ts'
import { routes as roleAsks } from './workloads/role-asks.ts'
import { routes as roleCode } from './workloads/role-code.ts'
import { routes as roleConsumers } from './workloads/role-consumers.ts'
import { routes as roleHolders } from './workloads/role-holders.ts'
import { routes as roleNodes } from './workloads/role-nodes.ts'
import { routes as roles } from './workloads/roles.ts'
import { routes as tasks } from './workloads/tasks.ts'

type AllRoutes =
  & typeof https
  & typeof sessions
  & typeof signOn
  & typeof agent
  & typeof broadcasts
  & typeof config
  & typeof controlPlane
  & typeof drain
  & typeof epoch
  & typeof joining
  & typeof joins
  & typeof log
  & typeof members
  & typeof state
  & typeof upgrade
  & typeof changes
  & typeof debug
  & typeof health
  & typeof metrics
  & typeof problems
  & typeof status
  & typeof why
  & typeof eventTypes
  & typeof keys
  & typeof kinds
  & typeof resources
  & typeof secrets
  & typeof convergence
  & typeof cron
  & typeof ledger
  & typeof processes
  & typeof roleAsks
  & typeof roleCode
  & typeof roleConsumers
  & typeof roleHolders
  & typeof roleNodes
  & typeof roles
  & typeof tasks

/** The definitions of all routes, in the order of the OpenAPI document. */
export const ROUTES: AllRoutes = {
  ...status,
  ...members,
  ...controlPlane,
  ...joins,
  ...resources,
  ...kinds,
  ...keys,
  ...roles,
  ...roleCode,
  ...roleAsks,
  ...roleNodes,
  ...tasks,
  ...cron,
  ...ledger,
  ...processes,
  ...drain,
  ...secrets,
  ...sessions,
  ...signOn,
  ...https,
  ...epoch,
  ...upgrade,
  ...config,
  ...log,
  ...why,
  ...joining,
  ...broadcasts,
  ...state,
  ...debug,
  ...agent,
  ...changes,
  ...problems,
  ...health,
  ...metrics,
  ...convergence,
  ...roleHolders,
  ...roleConsumers,
  ...eventTypes,
}
