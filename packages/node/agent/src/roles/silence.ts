/** Answers a role that asks for how long a node has been silent: `context.silentMs` of the SDK. */
import { nodeId } from '@hivemind/base'
import { SILENCE_REQUEST, silenceRequest } from '@hivemind/role/protocol'
import type { RoleLeasesNeeds } from './role-leases.ts'
import type { RoleRequestHandler } from './role-requests.ts'

const TIMEOUT_MS = 2_000

export const silenceRequests = (
  { silentMs }: Pick<RoleLeasesNeeds, 'silentMs'>
): Readonly<Record<string, RoleRequestHandler>> => ({
  [SILENCE_REQUEST]: async (_caller, input) => await silentMs(nodeId(silenceRequest.parse(input).member), TIMEOUT_MS)
})
