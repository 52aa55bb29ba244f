/** What a role supervisor is given: the desired state of its role on this node, and the functions that it calls. */
import type { Index, NodeId } from '@hivemind/base'
import { type Control, type Role, runsOn } from '@hivemind/control'
import type { Answer, Request } from '@hivemind/kernel'
import type { ReleaseReason } from '@hivemind/role/protocol'
import type { AuditLog } from '../audit/audit-log.ts'
import type { Broadcasts } from '../broadcast/broadcasts.ts'
import type { Logger } from '../logging.ts'
import type { LaunchPreparationNeeds } from './launch-preparation.ts'
import type { RoleRequests } from './role-requests.ts'
import type { Topics, WatchedState } from './state-updates.ts'

export interface RoleSupervisorNeeds extends Pick<LaunchPreparationNeeds, 'locate' | 'prepare'> {
  readonly self: { readonly id: NodeId, readonly name: string }
  /** The program that role processes run. */
  readonly main: string
  /** Working directory of the role process. */
  readonly directory: string
  /** File that keeps the last good settings of the role. */
  readonly settingsFile: string
  /** File that remembers the memory and priority of its process. */
  readonly limitsFile: string
  /** How long nothing must disturb a role before it may sleep; by default a minute. */
  readonly quietMs?: number | undefined
  readonly log: Pick<Logger, 'info' | 'warn'>
  readonly audit: Pick<AuditLog, 'record'>
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
  /** Called before a process of a role that cleans up begins to work. */
  readonly begins: (role: Role, fence: Index) => void
  /** Answer a request of the role process. Never rejects. */
  readonly answer: RoleRequests['answer']
  readonly broadcasts: Pick<Broadcasts, 'listen'>
  readonly topics: Topics
  /** Replace all facts of this node on a topic: JSON values by key. */
  readonly publish: (topic: string, facts: Readonly<Record<string, unknown>>) => void
  /** Replace the role's observations, by resource id. @returns which limit they exceed, or null */
  readonly observe: (seen: Readonly<Record<string, unknown>>) => string | null
}

export interface DesiredState {
  readonly role: Role
  /** Fencing token; null when this node does not hold the role. */
  readonly fence: Index | null
  /** End of this node's lease by `bootMs`; `Infinity` for a role without one, 0 while the role must not work. */
  readonly leaseMs: number
  readonly degraded: boolean
  readonly control: WatchedState & Pick<Control, 'appliedIndex' | 'cluster'>
}

/** Why a node does not hold a role any more. */
export function lossReason (
  control: Pick<Control, 'roles' | 'members'>,
  name: string,
  self: NodeId
): ReleaseReason {
  const role = control.roles.get(name)
  const isEnabled = role !== undefined && control.members.has(self) && runsOn(control, role, self)
  return isEnabled ? 'moved' : 'removed'
}
