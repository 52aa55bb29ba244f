/** Runs one attempt of an action, and turns its outcome into a result. */
import { HivemindError, LIMITS } from '@hivemind/base'
import type { ActionContext } from '../context/context.ts'
import type { Role } from '../definition/definition.ts'
import { errorOf } from '../errors.ts'
import { failureEvent } from '../failures/log-entry.ts'
import type { Origin } from '../protocol/messages.ts'
import { programmingErrorMessage } from '../source-location.ts'
import type { RunnerHost } from './host.ts'

/** One attempt of an action of a task. */
export interface ActionRequest extends Origin {
  readonly task: string
  readonly attempt: number
  readonly action: string
  readonly input: Readonly<Record<string, unknown>>
}

/** The result of an attempt. `interrupted` means that it was aborted, and it is unknown how far it got. */
export interface ActionResult {
  readonly outcome: 'done' | 'failed' | 'interrupted'
  readonly result: unknown
  readonly problem: string
}

export const interrupted = (problem: string): ActionResult => ({ outcome: 'interrupted', result: null, problem })

/** Run an action. Never rejects. */
export async function runAction(
  role: Role,
  act: ActionRequest,
  context: ActionContext<unknown>,
  host: Pick<RunnerHost, 'emit'>
): Promise<ActionResult> {
  try {
    const result = checkResult(await role.act(act.action, act.input, context))
    return { outcome: 'done', result, problem: '' }
  } catch (error) {
    const problem = truncateText(programmingErrorMessage(error))
    if (context.signal.aborted) return interrupted(problem)
    host.emit(failureEvent(`action ${act.action} of task ${act.task} failed`, error))
    return { outcome: 'failed', result: null, problem }
  }
}

/** The ledger stores results as JSON of limited size. */
function checkResult(value: unknown): unknown {
  const text = JSON.stringify(value ?? null) ?? 'null'
  const bytes = Buffer.byteLength(text)
  if (bytes <= LIMITS.taskResultBytesMax) return JSON.parse(text)
  const limit = `at most ${LIMITS.taskResultBytesMax} are allowed`
  throw new HivemindError(errorOf('HIVE_ROLE_ACTION', `it succeeded, but its result has ${bytes} bytes; ${limit}`))
}

/** Cut a text to the limit of the ledger, at a whole character. */
function truncateText(text: string): string {
  let short = text.slice(0, LIMITS.taskProblemBytesMax)
  while (Buffer.byteLength(short.toWellFormed()) > LIMITS.taskProblemBytesMax) short = short.slice(0, -1)
  return short.toWellFormed()
}
