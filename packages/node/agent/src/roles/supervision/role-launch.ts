/** Starts the process of a supervised role, and tells it which code to load. */
import { shippedRoleAt } from '@hivemind/catalogue'
import type { FromAgent } from '@hivemind/role/protocol'
import type { Launch } from '../code/role-sources.ts'
import { RoleProcess, type RoleProcessOptions } from '../process/role-process.ts'
import type { DesiredState } from '../process/state-updates.ts'
import type { RoleSupervisorOptions } from './role-messages.ts'

type Begin = Extract<FromAgent, { readonly type: 'begin' }>
type ProcessTerms = Required<Pick<RoleProcessOptions, 'stateAge' | 'limits' | 'drained' | 'received' | 'exited'>>

/** @throws if the node has no space for its directory, or no memory for another process */
export function launchRole(
  { main, directory, log, self, now, development }: RoleSupervisorOptions,
  { role, control: { cluster } }: DesiredState,
  { account, path, strippedPath }: Launch,
  terms: ProcessTerms,
  start: Pick<Begin, 'config' | 'lastGood' | 'saved'>
): RoleProcess {
  const process = new RoleProcess({
    role: role.id,
    main,
    directory,
    account,
    log,
    now,
    isShipped: shippedRoleAt(role.source) !== undefined,
    hasConsumers: role.consumes !== undefined,
    inspectorPort: development?.inspectorPortOf(role) ?? null,
    ...terms
  })
  process.send({ type: 'begin', path, strippedPath, self, cluster, age: terms.stateAge(), ...start })
  return process
}
