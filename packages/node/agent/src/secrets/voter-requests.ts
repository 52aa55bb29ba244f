/**
 * Requests about secrets that only a voter can answer: this agent if it votes, otherwise one that it calls.
 */
import { HivemindError, type NodeId } from '@hivemind/base'
import { type Control, checkVoterOnly } from '@hivemind/control'
import type { Origin } from '@hivemind/role/protocol'
import type { Audit } from '../audit/audit-log.ts'
import type { ChangeNote } from '../calls/drafts.ts'
import { askVoters, type PeerCalls } from '../calls/peer-calls.ts'
import { errorOf } from '../errors.ts'

/** A null value, or null roles, stay as they are. */
export interface SecretSetRequest extends ChangeNote {
  readonly name: string
  /** In base64. */
  readonly value: string | null
  readonly roles: readonly string[] | null
}

export interface SecretWritten {
  readonly index: number
  readonly term: number
  readonly epoch: number
  readonly txid: string
  readonly name: string
  readonly version: number
  /** Only when a key that nobody has seen is used for the first time. */
  readonly recoveryKey: string | null
  /** Set at the first use of a key; false for the key that `hivemind init` has already shown. */
  readonly isNewKey?: boolean
}

/** Voters of 0.1.1 ignore the key, and make one. */
export interface SecretRotateRequest extends ChangeNote { readonly recoveryKey?: string | undefined }

export interface SecretRotated {
  readonly index: number
  readonly secrets: number
  /** Secrets whose key is lost. */
  readonly unreadable: readonly string[]
  /** Secrets that still need the old key, since the rotation was interrupted. */
  readonly left: readonly string[]
  readonly recoveryKey: string
}

/** `index`: what the caller has applied, so that the voter knows as much. */
export interface SecretReadRequest { readonly role: string, readonly name: string, readonly index: number }
/** The value in base64, and the entry that set it. */
export interface SecretRead { readonly value: string, readonly index: number }

/** A role writes a secret of its own; null removes it. */
export interface SecretWriteRequest extends SecretReadRequest, Origin {
  readonly fence: number
  readonly value: string | null
  readonly readers: readonly string[]
}

/** The requests that a voter answers. Other agents send each as a call named `secret-NAME`. */
export interface VoterRequests {
  set (request: SecretSetRequest, from: NodeId): Promise<SecretWritten>
  rotate (request: SecretRotateRequest, from: NodeId): Promise<SecretRotated>
  found (request: object, from: NodeId): Promise<{ readonly recoveryKey: string | null }>
  unlock (request: { readonly recoveryKey: string }, from: NodeId): Promise<{ readonly secrets: number }>
  readable (request: object, from: NodeId): Promise<{ readonly keys: readonly string[] }>
  read (request: SecretReadRequest, from: NodeId): Promise<SecretRead>
  write (request: SecretWriteRequest, from: NodeId): Promise<{ readonly index: number }>
}

const NAMES: ReadonlyArray<keyof VoterRequests> = ['set', 'rotate', 'found', 'unlock', 'readable', 'read', 'write']

/** Requests that only a person may make, on a voter. */
const CHANGES: ReadonlySet<keyof VoterRequests> = new Set(['set', 'rotate', 'found', 'unlock'])

/** Requests that use a value, or change who can. */
const AUDITED: ReadonlySet<keyof VoterRequests> = new Set(['set', 'rotate', 'unlock', 'read', 'write'])

interface VoterClientOptions {
  readonly audit: Audit
  readonly self: NodeId
  readonly control: () => Pick<Control, 'voters' | 'members' | 'settings' | 'epochs'>
  readonly leader: () => NodeId | null
  readonly calls: Pick<PeerCalls, 'handle' | 'ask'>
}

export type AskVoter = <Name extends keyof VoterRequests> (
  name: Name, input: Parameters<VoterRequests[Name]>[0], deadlineMs: number
) => Promise<Awaited<ReturnType<VoterRequests[Name]>>>

/** Error codes after which the next voter is tried. */
const ELSEWHERE: ReadonlySet<string> = new Set(['HIVE_SECRET_LOCKED', 'HIVE_SECRET_NO_VOTER', 'HIVE_BUSY'])

/**
 * Answer requests of other agents, and send those of this one to a voter: to itself if it votes, then to the leader,
 * then to the others.
 *
 * @returns a function that throws the error of the voter, or HIVE_SECRET_NO_VOTER when none can be reached
 */
export function connectVoters (voter: VoterRequests, options: VoterClientOptions): AskVoter {
  const { self, control, leader, calls, audit } = options
  const answerHere = async (name: keyof VoterRequests, input: unknown, from: NodeId): Promise<unknown> => {
    if (!control().voters.includes(self)) throw noVoter(`${self} does not vote`)
    const { role, name: secret = 'all secrets', actor: named = 'an admin' } = Object(input) as Record<string, unknown>
    const actor = role === undefined ? String(named).slice(0, 256) : `role:${String(role)}`
    const record = { actor, from: control().members.get(from)?.name ?? from, object: `${name} ${String(secret)}` }
    try {
      const denied = CHANGES.has(name) ? checkVoterOnly(control(), from, 'change secrets') : null
      if (denied !== null) throw new HivemindError(denied)
      // A role works for all callers, so one of them must not be able to get it refused.
      if (AUDITED.has(name) && role === undefined) audit.admit(record)
      const answer = await voter[name](input as never, from)
      if (AUDITED.has(name)) audit.record({ event: 'secret-used', ...record })
      return answer
    } catch (error) {
      if (error instanceof HivemindError) audit.record({ event: 'secret-refused', ...record, code: error.code })
      throw error
    }
  }
  for (const name of NAMES)
    calls.handle(`secret-${name}`, async function * (input, from) { yield await answerHere(name, input, from) })

  return async (name, input, deadlineMs) => {
    const signal = AbortSignal.timeout(deadlineMs)
    const search = { voters: control().voters, first: [self, leader()], unreached, elsewhere: ELSEWHERE }
    try {
      return await askVoters(search, async id =>
        await (id === self ? answerHere(name, input, self) : calls.ask(id, `secret-${name}`, input, signal))) as never
    } catch (error) {
      if (error instanceof HivemindError || !signal.aborted) throw error
      const message = `no voter answered within ${deadlineMs} ms`
      throw new HivemindError(errorOf('HIVE_SECRET_NO_VOTER', message, { changed: 'unknown' }))
    }
  }
}

const unreached = (cause: HivemindError | null): HivemindError =>
  noVoter(cause === null ? 'the cluster has no voter' : `no voter can be reached: ${cause.message}`)

const noVoter = (message: string): HivemindError => new HivemindError(errorOf('HIVE_SECRET_NO_VOTER', message))
