/**
 * `NodeServices`: everything that the code in roles/ uses of the rest of the agent. roles/loader.ts implements it with
 * the kernel and the runtime, and tests implement it without a cluster.
 */
import { join } from 'node:path'
import type { NodeId, WallMs } from '@hivemind/base'
import type { Control } from '@hivemind/control'
import type { Db } from '@hivemind/db'
import type { Publication } from '@hivemind/feed'
import type { Answer, EndedGrant, Request } from '@hivemind/kernel'
import type { ClusterProblems, StateAge } from '@hivemind/role/protocol'
import type { Wal } from '@hivemind/wal'
import type { NatTable } from '../../addresses/nat-table.ts'
import type { SpaceSource } from '../../admission/reserves.ts'
import type { Audit } from '../../audit/audit-log.ts'
import type { Broadcasts } from '../../calls/broadcasts.ts'
import type { PeerCalls } from '../../calls/peer-calls.ts'
import type { Input, Output } from '../../calls/table.ts'
import type { Events } from '../../events/event-reader.ts'
import type { Logger } from '../../os/logging.ts'
import type { AppliedIndex } from '../../storage/applied-index.ts'
import type { Development } from '../development.ts'
import type { Topics } from './state-updates.ts'

export interface NodeServices extends SpaceSource {
  readonly self: { readonly id: NodeId; readonly name: string }
  readonly dataDirectory: string
  readonly log: Pick<Logger, 'info' | 'warn'>
  /** Keep an error of a role for the callers who may read its log. */
  readonly keepError: (role: string, subject: string, error: string) => void
  readonly audit: Audit
  readonly now: () => WallMs
  /** Only in the agent of `hivemind role dev`. */
  readonly development?: Development | null

  /** The applied state. */
  readonly control: () => Readonly<Control>
  /** Whether the cluster lacks a quorum. */
  readonly degraded: () => boolean
  /** Resolves when a restart without a quorum would begin with the state that is applied now. Never rejects. */
  readonly saveApplied: () => Promise<void>
  /** Whether a managed process of this node may be running. */
  readonly runsProcesses: () => boolean
  readonly stateAge: () => StateAge
  /** Whether a role cannot start here yet, since a capability in its `bootstrapRequires` is missing. */
  readonly isBlocked: (role: string) => boolean
  readonly endedGrants: () => readonly EndedGrant[]
  /** Send a write or a read index request to the leader. Never rejects. */
  readonly request: (request: Request, deadlineMs: number) => Promise<Answer>
  /** Apply everything that was committed before the call. @returns false if that is impossible within the time */
  readonly catchUp: (timeoutMs: number) => Promise<boolean>
  /**
   * A lower bound on the time since a member last confirmed a lease. Only the leader knows it, after the end of the
   * member's grant; null if the leader does not tell.
   */
  readonly silentMs: (member: NodeId, timeoutMs: number) => Promise<number | null>
  readonly storage: { readonly wal: Pick<Wal, 'first' | 'read'>; readonly db: Pick<Db, 'latestEvents'> }
  readonly events: Pick<Events, 'check' | 'positionAt' | 'first' | 'read' | 'outcomeOf'>
  /** The last entry that `events` can read. */
  readonly appliedIndex: Pick<AppliedIndex, 'value' | 'subscribe'>

  readonly behindNat: () => NatTable
  readonly topics: Topics
  /** Replace all facts of this node on a topic. */
  readonly publish: (topic: string, facts: Readonly<Record<string, unknown>>) => void
  /** Publish host facts of this node. */
  readonly publishFacts: (facts: readonly Publication[]) => void
  /** The latest known host facts of a member; null for none. */
  readonly hostFacts: (member: NodeId) => ReadonlyMap<string, Uint8Array> | null

  readonly calls: Pick<PeerCalls, 'ask' | 'stream'>
  readonly broadcasts: Pick<Broadcasts, 'send' | 'listen'>
  readonly problems: () => Promise<ClusterProblems>
  readonly readSecret: (request: Input<'secret-read'>) => Promise<Output<'secret-read'>>
  readonly writeSecret: (request: Input<'secret-write'>) => Promise<{ readonly index: number }>
  readonly backup: {
    readonly create: (deadlineMs: number) => Promise<AsyncIterable<Uint8Array>>
    readonly recoveryKeys: () => readonly string[]
  }
}

/** The working directory of a role. Names that begin with a dot are the agent's own records about roles. */
export const roleDirectory = ({ dataDirectory }: Pick<NodeServices, 'dataDirectory'>, name: string): string =>
  join(dataDirectory, 'roles', name)
