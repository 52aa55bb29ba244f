/** The shares of a token in the queues behind the API: those of a role on a node, and those to another agent. */
import type { Shares } from '@hivemind/base'
import { NET_LIMITS } from '@hivemind/net'

export const ROLE_SHARES = {
  requests: { unit: 'unanswered requests', all: 64, each: 32 },
  streams: { unit: 'open streams', all: 32, each: 24 },
  checks: { unit: 'unchecked writes', all: 64, each: 16 }
} as const satisfies Record<string, Shares>

export const PEER_SHARES = {
  calls: { unit: 'calls from this agent', all: NET_LIMITS.callsMax, each: 12 },
  tunnels: { unit: 'tunnels from this agent', all: NET_LIMITS.tunnelsMax, each: 20 },
  // The part of these that a voter lends to other nodes.
  forwardedCalls: { unit: 'forwarded calls', all: 10, each: 8, bindsRoot: true },
  forwardedTunnels: { unit: 'forwarded tunnels', all: 16, each: 12, bindsRoot: true }
} as const satisfies Record<string, Shares>
