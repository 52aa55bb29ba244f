/** Actions: the work that tasks give to a role. */
import { HivemindError } from '@hivemind/base'
import type { z } from 'zod'
import type { ActionContext } from '../context/context.ts'
import { errorOf } from '../errors.ts'
import { describeIssue, type Manifest } from './manifest.ts'

/** An action that tasks can run: `hivemind task run ROLE ACTION`. */
export interface Action<Config, Input extends z.ZodType<Readonly<Record<string, unknown>>>, View = unknown> {
  readonly about?: string
  readonly input: Input
  /**
   * Whether it can be run again after an interrupted attempt; true by default. Such an action must find out what is
   * done, and do the rest. One that is not repeatable waits for `hivemind task retry`.
   */
  readonly repeatable?: boolean
  /**
   * Who may run or schedule it; `admin` if it runs a program or reads a path. Without it operators may, with a warning.
   */
  readonly needs?: 'operator' | 'admin'
  /** @returns the result for the ledger: at most 1 KiB of JSON. @throws when the action failed */
  run (input: z.output<Input>, context: ActionContext<Config, View>): unknown
}

export type AnyAction = Action<never, z.ZodType<Readonly<Record<string, unknown>>>>

type ManifestAction = Manifest['actions'][number]
export const manifestAction = (
  [name, { about = '', repeatable = true, needs }]: readonly [string, AnyAction]
): ManifestAction => ({ name, about, repeatable, ...needs !== undefined && { needs } })

export async function runAction (
  action: AnyAction | undefined, name: string, input: unknown, context: ActionContext<unknown>
): Promise<unknown> {
  if (action === undefined) throw new HivemindError(errorOf('HIVE_ROLE_ACTION', `there is no action "${name}"`))
  const read = action.input.safeParse(input)
  if (!read.success) throw new HivemindError(errorOf('HIVE_ROLE_ACTION', `${name}: ${describeIssue(read.error)}`))
  return await action.run(read.data, context as ActionContext<never>)
}
