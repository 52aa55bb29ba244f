/** Answers what any role may ask about its node and the cluster: `context.addresses` and `context.problems`. */
import type { NodeId } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import { ADDRESSES_REQUEST, type ClusterProblems, PROBLEMS_REQUEST } from '@hivemind/role/protocol'
import type { RoleRequestHandler } from './role-requests.ts'

interface NodeRequestsNeeds {
  readonly self: { readonly id: NodeId }
  readonly control: () => Pick<Control, 'members'>
  readonly problems: () => Promise<ClusterProblems>
}

export const nodeRequests = (
  { self, control, problems }: NodeRequestsNeeds
): Readonly<Record<string, RoleRequestHandler>> => ({
  [ADDRESSES_REQUEST]: () => control().members.get(self.id)?.addresses ?? [],
  [PROBLEMS_REQUEST]: async () => await problems()
})
