/** Both sides of the calls that show or change the debug settings of an agent, or fetch its report. */
import type { DebugChange, DebugReport, DebugSettings } from '@hivemind/api'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError, type NodeId } from '@hivemind/base'
import type { CallsNamed, Handlers, Input, Output } from '../calls/table.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import type { DebugSwitches } from './debug-switches.ts'

type DebugCall = CallsNamed<'debug-'>
type Node = Pick<AgentContext, 'kernel' | 'calls'>

export function debugHandlers(
  { kernel }: Node,
  switches: DebugSwitches,
  createReport: () => Promise<DebugReport>
): Handlers<DebugCall> {
  const settings = (): DebugSettings => switches.settings(kernel.name, kernel.mode === 'raft')
  let report: Promise<DebugReport> | null = null // Callers share the one in progress, since it reads megabytes.
  return {
    'debug-show': settings,
    async 'debug-set'({ change }) {
      const { requestOf } = await import('@hivemind/api/requests')
      const checked = requestOf('debug-set').body?.safeParse(change).data as DebugChange | undefined
      if (checked === undefined) throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'the change is not valid'))
      switches.change(checked)
      return settings()
    },
    async 'debug-report'() {
      report ??= createReport().finally(() => {
        report = null
      })
      return await report
    }
  }
}

/** Ask a node, and name it in errors. This needs no quorum. @throws {HivemindError} also HIVE_TIMEOUT */
export const debugClient =
  ({ kernel, calls }: Node) =>
  async <Name extends DebugCall>(
    to: NodeId,
    name: Name,
    input: Input<Name>,
    deadlineMs: number
  ): Promise<Output<Name>> => {
    const signal = AbortSignal.timeout(deadlineMs)
    const node = kernel.control.members.get(to)?.name ?? to
    try {
      return await calls.ask(to, name, input, signal)
    } catch (cause) {
      if (to === kernel.self) throw cause
      if (signal.aborted) {
        const changed = name === 'debug-set' ? 'unknown' : 'no'
        const message = `${node} did not answer within ${deadlineMs} ms`
        throw new HivemindError(errorOf('HIVE_TIMEOUT', message, { changed }), { cause })
      }
      if (!(cause instanceof HivemindError)) throw cause
      throw new HivemindError({ ...cause.details, message: `${node}: ${cause.message}` }, { cause })
    }
  }
