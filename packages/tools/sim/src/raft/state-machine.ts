/**
 * The replicated state machine of the Raft simulation: applies each client command once. Raft thesis 6.3.
 *
 * Pure.
 */
import { fingerprint, type Index, index, type Term, term } from '@hivemind/base'
import type { Configuration } from '@hivemind/raft'
import type { Mark } from '../history.ts'

export interface StateMachine {
  index: Index
  term: Term
  configuration: Configuration
  /** The last applied sequence number of each client, and its index. */
  readonly last: Map<string, { readonly sequence: number; readonly index: Index }>
  /** A hash of all applied commands in order. */
  digest: number
}

export const newStateMachine = (): StateMachine => ({
  index: index(0),
  term: term(0),
  configuration: { voters: [], learners: [] },
  last: new Map(),
  digest: 0
})

export const copyOf = (one: StateMachine): StateMachine => ({ ...one, last: new Map(one.last) })

export const stateText = ({ digest }: StateMachine): string => digest.toString(16)

/** A command as text: client, sequence number, number of the attempt. */
export const commandText = (client: string, sequence: number, attempt: number): string =>
  `${client}#${sequence}@${attempt}`

/** Apply one entry. @returns the command if it took effect, or null */
export function apply(one: StateMachine, mark: Mark, configuration: Configuration | undefined): string | null {
  one.index = mark.index
  one.term = mark.term
  if (configuration !== undefined) one.configuration = configuration
  if (mark.kind !== 'command') return null
  const [command = ''] = mark.content.split('@')
  const [client = '', sequence = ''] = command.split('#')
  if (Number(sequence) <= (one.last.get(client)?.sequence ?? 0)) return null
  one.last.set(client, { sequence: Number(sequence), index: mark.index })
  one.digest = fingerprint([one.digest, command]).high
  return command
}
