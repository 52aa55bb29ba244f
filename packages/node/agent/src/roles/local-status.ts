/** The local status of a role: how it is on this node, as `hivemind role show` reports it. */
import type { Index } from '@hivemind/base'

export interface LocalRoleStatus {
  readonly state: 'starting' | 'working' | 'ready' | 'failing' | 'waiting' | 'suspended' | 'stopping' | 'refused'
  readonly pid: number | null
  /** It has nothing to do, and so no process. Agents up to 0.1.2 do not send this. */
  readonly asleep?: boolean
  readonly fence: Index | null
  /** Exits in a row, since its process last ran for a minute. */
  readonly crashes: number
  readonly lastEnd: string
  /** Milliseconds until the next start; null when no restart is scheduled. */
  readonly againMs: number | null
  readonly reconciledIndex: number
  /** How long the present `reconcile` has been running; 0 for none. */
  readonly reconcilingMs: number
  /** The last thing that went wrong; empty when it works. */
  readonly problem: string
  readonly report: string
  readonly rssBytes: number
  /** The revision of the role that its process runs. Agents of 0.1.1 send neither this nor the next two. */
  readonly revision?: number
  /** System packages that it needs and this node lacks. */
  readonly missingPackages?: readonly string[]
  /** Secrets that it asked for and did not get. It may work without them. */
  readonly missingSecrets?: readonly string[]
  /** Its last lines of output. */
  readonly words: readonly string[]
}

export type Phase = 'off' | 'starting' | 'idle' | 'working' | 'revoking' | 'asleep'

export function stateOf (phase: Phase, isFailing: boolean, isReady: boolean): LocalRoleStatus['state'] {
  switch (phase) {
    case 'off': return 'waiting'
    case 'starting': return 'starting'
    case 'idle': return 'suspended'
    case 'revoking': return 'stopping'
    case 'asleep':
    case 'working': return isFailing ? 'failing' : isReady ? 'ready' : 'working'
  }
}
