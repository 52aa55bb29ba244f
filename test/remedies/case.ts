/** A case raises problems, and says what an operator adds to the commands of their remedies. */
import type { Problem } from '@hivemind/role'
import type { Additions } from '../rig/clients/remedies.ts'
import type { Site } from '../rig/index.ts'

export type Raised = Pick<Problem, 'type' | 'object' | 'cause' | 'remedy'>

export interface Case extends Additions {
  /** The package that raises them, without `role-`. */
  readonly from: string
  /** Each is a type, with the beginning of its object where the cluster has several of that type. */
  readonly raises: readonly string[]
  /** Commands that cause them on the real agents. */
  readonly make?: readonly string[]
  /** In place of the real agents: calls the function that finds them, on a state with the names of real objects. */
  readonly compute?: (site: Site) => readonly Raised[] | Promise<readonly Raised[]>
  /** Commands that come right before those of the remedy. */
  readonly before?: readonly string[]
  /** The file that the commands get on stdin. */
  readonly input?: string
  /** The node on which they are typed; `a` by default. */
  readonly on?: string
  /** Whether the problems must end after these commands. */
  readonly ends?: true
}

export const dryRun = (...commands: readonly string[]): Record<string, string> =>
  Object.fromEntries(commands.map(command => [command, '--dry-run']))

export const casesOf = (from: string, cases: ReadonlyArray<Omit<Case, 'from'>>): readonly Case[] =>
  cases.map(one => ({ from, ...one }))
