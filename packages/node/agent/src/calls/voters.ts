/** Chooses the nodes to call. Voters are asked one after the other for a write, and with hedging for a read. */
import { setTimeout as delay } from 'node:timers/promises'
import { HivemindError, type NodeId } from '@hivemind/base'
import { isUnreachable } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'

/** The other voters that may answer. Those with an open connection come first. */
export const otherVoters = (
  { self, control, open }: Pick<Kernel, 'self' | 'control' | 'open'>,
  mayAnswer = (id: NodeId): boolean => !isUnreachable(control, id)
): readonly NodeId[] =>
  control.voters
    .filter(id => id !== self && mayAnswer(id))
    .sort((one, other) => Number(open.has(other)) - Number(open.has(one)))

/** A random order spreads calls over the nodes. */
export const shuffled = (nodes: readonly NodeId[]): readonly NodeId[] =>
  nodes
    .map(id => [Math.random(), id] as const)
    .sort(([one], [other]) => one - other)
    .map(([, id]) => id)

export interface VoterSearch {
  readonly voters: readonly NodeId[]
  /** The voters to ask first, in this order. */
  readonly first: ReadonlyArray<NodeId | null>
  /** The error when no voter can be reached. @param cause - why the last one was not; null without voters */
  readonly unreached: (cause: HivemindError | null) => HivemindError
  /** Error codes after which the next voter is tried. */
  readonly elsewhere?: ReadonlySet<string>
}

/**
 * Ask one voter after the other, until one is reached.
 *
 * @throws {HivemindError} the error of the voter that was asked last
 */
export async function askVoters<Answer>(
  { voters, first, unreached, elsewhere }: VoterSearch,
  ask: (voter: NodeId) => Promise<Answer>
): Promise<Answer> {
  const rank = (id: NodeId): number => (first.includes(id) ? first.indexOf(id) : first.length)
  let last = unreached(null)
  for (const id of [...voters].sort((one, other) => rank(one) - rank(other))) {
    try {
      return await ask(id)
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      if (isUnreached(error)) last = unreached(error)
      else if (elsewhere?.has(error.code) === true) last = error
      else throw error
    }
  }
  throw last
}

/** Whether the other agent did not get the call, so that another one may carry it out. */
export const isUnreached = ({ code, details }: HivemindError): boolean =>
  code.startsWith('HIVE_NET_') && details.changed === 'no'

/** Also ask the next voter when one fails, or is silent for `hedgeMs`. @returns null if none answers in `waitMs` */
export async function readFromVoters<Answer>(
  voters: readonly NodeId[],
  { hedgeMs, waitMs }: { readonly hedgeMs: number; readonly waitMs: number },
  read: (voter: NodeId, signal: AbortSignal) => Promise<Answer>
): Promise<Answer | null> {
  const ended = new AbortController()
  const { signal } = ended
  async function readFrom([voter, ...others]: readonly NodeId[]): Promise<Answer | null> {
    if (voter === undefined || signal.aborted) return null
    const answer = read(voter, signal).catch(() => null)
    const prompt = await Promise.race([answer, delay(hedgeMs, null, { signal })])
    if (prompt !== null) return prompt
    const next = readFrom(others)
    return await Promise.race([answer.then(value => value ?? next), next.then(value => value ?? answer)])
  }
  return await Promise.race([readFrom(voters), delay(waitMs, null, { signal })]).finally(() => ended.abort())
}
