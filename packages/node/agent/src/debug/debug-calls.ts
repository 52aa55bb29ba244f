/**
 * Requests that show or change the debug settings of an agent, or fetch its report. They come from local callers and
 * from other agents, and need no quorum.
 *
 * Every member may send `debug-show` and `debug-report`, which only read. `debug-set` needs a voter.
 */
import type { DebugChange, DebugReport, DebugSettings } from '@hivemind/api'
import { errorFactory, HivemindError, type NodeId, sharedErrors } from '@hivemind/base'
import { checkVoterOnly } from '@hivemind/control'
import { authorAt, callerIn } from '../audit/actors.ts'
import type { Audit } from '../audit/audit-log.ts'
import type { AgentContext } from '../runtime/runtime.ts'
import type { DebugSwitches } from './debug-switches.ts'

interface DebugCallsOptions extends Pick<AgentContext, 'kernel' | 'runtime' | 'calls'> {
  readonly switches: DebugSwitches
  readonly audit: Audit
  readonly createReport: () => Promise<DebugReport>
}

interface SetRequest { readonly change: DebugChange, readonly actor: string }

export interface DebugRequests {
  'debug-show' (input: null, from: NodeId): Promise<DebugSettings>
  'debug-set' (input: SetRequest, from: NodeId): Promise<DebugSettings>
  'debug-report' (input: null, from: NodeId): Promise<DebugReport>
}

/** Ask the agent of a node, which may be this one. @throws {HivemindError} its error, HIVE_NET_*, HIVE_TIMEOUT */
export type AskDebug = <Name extends keyof DebugRequests> (
  to: NodeId, name: Name, input: Parameters<DebugRequests[Name]>[0], deadlineMs: number
) => Promise<Awaited<ReturnType<DebugRequests[Name]>>>

/** An answer is JSON in pieces. Both limits are in characters. */
const PIECE = 64 * 1024
const ANSWER_MAX = 2 * 1024 * 1024

const sharedErrorOf = errorFactory(sharedErrors)

export function connectDebug (options: DebugCallsOptions): AskDebug {
  const { kernel, calls, switches, createReport } = options
  switches.onTracing = on => options.runtime.feed({ type: 'tracing', on })
  const settings = (): DebugSettings => switches.settings(kernel.name, kernel.mode === 'raft')
  let report: Promise<DebugReport> | null = null // Callers share the one in progress, since it reads megabytes.
  const handlers: DebugRequests = {
    'debug-show': async () => settings(),
    'debug-set': async (input, from) => { await change(options, input, from); return settings() },
    'debug-report': async () => {
      report ??= createReport().finally(() => { report = null })
      return await report
    }
  }
  for (const name of Object.keys(handlers) as Array<keyof DebugRequests>) {
    calls.handle(name, async function * (input, from) {
      const text = JSON.stringify(await handlers[name](input as never, from))
      for (let at = 0; at < text.length; at += PIECE) yield text.slice(at, at + PIECE)
    })
  }
  return async (to, name, input, deadlineMs) => (to === kernel.self
    ? await handlers[name](input as never, to)
    : await askPeer(options, to, name, input, deadlineMs)) as never
}

async function change ({ kernel, switches, audit }: DebugCallsOptions, input: SetRequest, from: NodeId): Promise<void> {
  const { control, self } = kernel
  const caller = callerIn(authorAt(String(input?.actor), control.members.get(from)?.name ?? from))
  const denied = from === self ? null : checkVoterOnly(control, from, 'change the log level or trace of another node')
  if (denied !== null) {
    audit.record({ event: 'call-refused', ...caller, object: 'debug-set', code: denied.code })
    throw new HivemindError(denied)
  }
  const [{ requestOf }, { errorOf }] = await Promise.all([import('@hivemind/api/requests'), import('@hivemind/api')])
  const checked = requestOf('debug-set').body?.safeParse(input?.change).data as DebugChange | undefined
  if (checked === undefined) throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', 'the change is not valid'))
  audit.admit(caller)
  switches.change(checked)
  const { logLevel, trace, reason } = checked
  const parts = [logLevel && `log-level ${logLevel}`, trace !== undefined && `trace ${trace ? 'on' : 'off'}`]
  audit.record({ event: 'debug-changed', ...caller, object: parts.filter(Boolean).join(', '), ...reason && { reason } })
}

async function askPeer (
  { kernel, calls }: DebugCallsOptions, to: NodeId, name: keyof DebugRequests, input: unknown, deadlineMs: number
): Promise<unknown> {
  const signal = AbortSignal.timeout(deadlineMs)
  const node = kernel.control.members.get(to)?.name ?? to
  let text = ''
  try {
    for await (const piece of calls.call(to, name, input, signal, name === 'debug-report')) {
      text += String(piece)
      if (text.length > ANSWER_MAX) throw new RangeError(`${node} sent more than ${ANSWER_MAX} characters`)
    }
    return JSON.parse(text)
  } catch (cause) {
    if (signal.aborted) {
      const changed = name === 'debug-set' ? 'unknown' : 'no'
      const message = `${node} did not answer within ${deadlineMs} ms`
      throw new HivemindError(sharedErrorOf('HIVE_TIMEOUT', message, { changed }), { cause })
    }
    if (!(cause instanceof HivemindError)) throw cause
    throw new HivemindError({ ...cause.details, message: `${node}: ${cause.message}` }, { cause })
  }
}
