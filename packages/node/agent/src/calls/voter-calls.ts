/** Calls that any voter can answer: the leader first, then the others until one is reached. */
import { HivemindError, type NodeId } from '@hivemind/base'

export interface VoterSearch {
  readonly voters: readonly NodeId[]
  /** Whom to ask first, in this order. */
  readonly first: ReadonlyArray<NodeId | null>
  /** The error when no voter can be reached. @param cause - why the last one was not; null without voters */
  readonly unreached: (cause: HivemindError | null) => HivemindError
  /** Codes with which another voter may do better. */
  readonly elsewhere?: ReadonlySet<string>
}

/** @throws {HivemindError} the error of the voter that was asked last */
export async function askVoters <Answer> (
  { voters, first, unreached, elsewhere }: VoterSearch, ask: (voter: NodeId) => Promise<Answer>
): Promise<Answer> {
  const rank = (id: NodeId): number => first.includes(id) ? first.indexOf(id) : first.length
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
const isUnreached = ({ code, details }: HivemindError): boolean =>
  code.startsWith('HIVE_NET_') && details.changed === 'no'
