/** What a mixed run records, in the order in which it learns of it. Times are those of the true clock. Pure. */
import type { ClusterProblem } from '@hivemind/api'

export type SeenProblem = Pick<ClusterProblem, 'type' | 'object' | 'severity' | 'cause' | 'remedy' | 'muted'>

/** What can be observed of the effects of commands, by name. */
export type Facts = Readonly<Record<string, string>>

/** What a command promises with exit code 0. */
export interface Effect {
  readonly fact: string
  /** Without a value, the fact only has to change. */
  readonly becomes?: string
  /** Whether it holds until the next command about that fact. Other facts are also changed by the cluster itself. */
  readonly lasts?: true
}

export interface ClientProfile {
  readonly client: string
  /** The objects of the problems that would explain its failure; a final `*` is any text. */
  readonly needs: readonly string[]
  /** What it uses, in the words of commands. */
  readonly objects: readonly string[]
  /** For a client that reports by itself: how much later its failure may show. */
  readonly lagMs?: number
}

interface Bodies {
  /** One attempt of a client. */
  probe: ClientProfile & { startMs: number; error: string | null }
  /** One attempt of a client that was shut out, with the nodes that let it in. */
  accessAttempt: { client: string; admittedBy: readonly string[] }
  /** What one agent says. The verdict is null if it does not answer. */
  look: { node: string; startMs: number; verdict: string | null; problems: readonly SeenProblem[] }
  /** An acknowledged write. `server` is different for each start of the database. */
  write: { volume: string; number: number; server: string }
  /** All writes that the database serves. */
  read: { volume: string; startMs: number; numbers: readonly number[] }
  /** The role with one holder has done something. */
  act: { node: string; fence: number }
  command: {
    line: string
    startMs: number
    code: number | null
    output: string
    effects: readonly Effect[]
    /** They are observed only while no fault disturbs the cluster. */
    facts?: { readonly before: Facts; readonly after: Facts }
  }
  fault: { name: string }
  heal: { name: string }
  /** A suspended machine runs again. */
  wake: { node: string }
  /** The operator has stopped waiting, because all is well or because the time is up. */
  settled: Record<never, never>
  /** They were observed in a cluster that has settled. */
  facts: { facts: Facts }
  notice: { text: string }
}

export type Observation = { [Type in keyof Bodies]: Readonly<{ type: Type } & Bodies[Type]> }[keyof Bodies]
export type Entry<Type extends keyof Bodies = keyof Bodies> = Extract<Observation, { type: Type }> & {
  readonly atMs: number
}
export type History = readonly Entry[]

export const entriesOf = <Type extends keyof Bodies>(history: History, type: Type): ReadonlyArray<Entry<Type>> =>
  history.filter(entry => entry.type === type) as Array<Entry<Type>>

export const timeOf = (atMs: number): string => new Date(atMs).toISOString().slice(11, 19)

export const deniesChange = ({ code, output }: Entry<'command'>): boolean =>
  code !== 0 && /nothing (was|has) changed/i.test(output)

/** Whether a fault has begun since the cluster last settled. */
export const isDisturbed = (history: History): boolean =>
  history.findLast(({ type }) => type === 'fault' || type === 'settled')?.type === 'fault'
