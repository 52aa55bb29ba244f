/** Answers a role that reads one resource: `context.resources` of the SDK. */
import { HivemindError } from '@hivemind/base'
import { type Control, claimsOf, errorFromCode, nameKey } from '@hivemind/control'
import type { ResourceQuery, ResourceRow } from '@hivemind/role/protocol'
import type { RoleRequestHandler } from './role-requests.ts'
import { resourceRow } from './state-updates.ts'

export interface ResourceRequestsNeeds {
  readonly control: () => Pick<Control, 'resources' | 'keys' | 'spellings'>
  /** Apply everything that was committed before the call. @returns false if that is impossible within the time */
  readonly catchUp: (timeoutMs: number) => Promise<boolean>
}

const FRESH_MS = 5_000

/** @returns the handler of `ResourceQuery`; it answers null when there is no such resource */
export const resourceRequests = ({ control, catchUp }: ResourceRequestsNeeds): RoleRequestHandler =>
  async ({ role: { id: role, watches, proposes } }, input): Promise<ResourceRow | null> => {
    const { id, kind, name, fresh } = input as ResourceQuery
    if (fresh === true && !await catchUp(FRESH_MS)) {
      const message = `this node could not read from a quorum within ${FRESH_MS / 1_000} s`
      throw new HivemindError(errorFromCode('HIVE_TIMEOUT', message))
    }
    const state = control()
    const found = state.resources.get(id ?? claimsOf(state, nameKey(String(kind), String(name)))[0]?.resource ?? '')
    const wanted = found?.kind ?? kind ?? ''
    const readable = [...watches.resources, ...proposes.resources]
    if (found === undefined && kind === undefined) return null
    if (readable.includes('*') || readable.includes(wanted)) return found === undefined ? null : resourceRow(found)
    const message = `role ${role} reads a resource of kind ${wanted}, and declares ${readable.join(', ') || 'none'}`
    throw new HivemindError(errorFromCode('HIVE_ROLE_UNDECLARED', message))
  }
