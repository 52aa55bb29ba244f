/** Why an agent has ended, from its last error, its log, its pid file, and the kernel's log. */
import { statSync } from 'node:fs'
import { uptime } from 'node:os'
import { join } from 'node:path'
import { shellWord } from '@hivemind/base'
import { lastError } from '@hivemind/command/local-agent'
import { quoteError, readIfAny, run } from '@hivemind/system'
import { readLogEnds } from '@hivemind/system/agent-log'

export interface End {
  readonly found: string
  readonly remedy: string
}

export interface Traces {
  /** The end of the agent's log. */
  readonly log: string
  /** The pid file, which only an orderly end removes. */
  readonly pidFile: { readonly pid: number; readonly writtenAt: number } | null
  readonly bootedAt: number
  /** Empty if this account may not read it. */
  readonly kernelLog: string
}

const KERNEL_LOG_MS = 3_000
const QUOTE_MAX = 400
/** What the agent or Node prints beside the log's JSON when the process ends. */
const PLAIN_ERROR = /^(?:error: |FATAL ERROR: |(?=\w*Error\b))/

export const startAdvice = (dataDir: string): string => `hivemind agent start --data-dir ${shellWord(dataDir)}`

/** @returns null if nothing is known */
export async function lastEnd(dataDir: string, isRunning: boolean): Promise<End | null> {
  const error = lastError(dataDir)
  if (error !== null) return { found: `${error.code}: ${error.message}`, remedy: error.hint }
  return isRunning ? null : explainEnd(await readTraces(dataDir), startAdvice(dataDir))
}

async function readTraces(dataDir: string): Promise<Traces> {
  const pidFile = readPidFile(join(dataDir, 'agent.pid'))
  const kernelLog =
    pidFile === null
      ? ''
      : await run('dmesg', ['--level=err'], { timeoutMs: KERNEL_LOG_MS }).then(
          ({ stdout }) => stdout,
          () => ''
        )
  // A node has both a file and a journal if its agent was started by hand once.
  const timeOf = (text: string): number =>
    text
      .split('\n')
      .map(entryOf)
      .findLast(entry => entry !== null)?.at ?? 0
  const [log = ''] = (await readLogEnds(dataDir)).toSorted((one, other) => timeOf(other) - timeOf(one))
  return { log, pidFile, kernelLog, bootedAt: Date.now() - uptime() * 1_000 }
}

function readPidFile(path: string): Traces['pidFile'] {
  try {
    return { pid: Number(readIfAny(path)), writtenAt: statSync(path).mtimeMs }
  } catch {
    return null
  }
}

interface Entry {
  readonly at: number
  readonly level: unknown
  readonly msg: unknown
  readonly detail: string
}

/** @returns null for a line that is not the agent's own JSON */
function entryOf(line: string): Entry | null {
  try {
    if (!line.startsWith('{"level":')) return null
    const { time, level, msg, stream, error, reason } = JSON.parse(line) as Readonly<Record<string, unknown>>
    return stream === undefined ? { at: Date.parse(String(time)), level, msg, detail: String(error ?? reason) } : null
  } catch {
    return null
  }
}

/** @param start - the command that starts the agent. Pure. */
export function explainEnd({ log, pidFile, bootedAt, kernelLog }: Traces, start: string): End | null {
  const lines = log.split('\n')
  const entries = lines.map(entryOf)
  const last = entries.findLast(entry => entry?.level === 'fatal' || /^agent (stops|started)$/.test(String(entry?.msg)))
  const printed = lines
    .slice(entries.findLastIndex(entry => entry !== null) + 1)
    .findLast(line => PLAIN_ERROR.test(line))
  const isFatal = last?.level === 'fatal' && last.at >= (pidFile?.writtenAt ?? 0)
  const error = printed?.replace(PLAIN_ERROR, '') ?? (isFatal ? last.detail.split('\n')[0] : undefined)
  if (error !== undefined)
    return { found: `the agent has ended: ${quoteError(error, QUOTE_MAX)}`, remedy: `Remove the cause, then: ${start}` }
  if (pidFile === null) {
    if (last?.msg !== 'agent stops') return null
    const found = `the agent was stopped at ${new Date(last.at).toISOString()} (${quoteError(last.detail)})`
    return { found, remedy: `Start it with: ${start}` }
  }
  if (pidFile.writtenAt < bootedAt) {
    const found = `the machine restarted at ${new Date(bootedAt).toISOString()}, and the agent has not started since`
    return { found, remedy: `Start the agent, and set up a service to start it at boot: ${start}` }
  }
  const { pid } = pidFile
  const [kill] = new RegExp(`(Memory cgroup out|Out) of memory.*: Killed process ${pid} \\S+`).exec(kernelLog) ?? []
  if (kill === undefined) {
    const found = `the agent, pid ${pid}, was killed or has crashed, and logged no reason`
    return { found, remedy: `Start it with: ${start}` }
  }
  return {
    found: `the kernel has killed the agent for lack of memory: ${quoteError(kill)}`,
    remedy: `Free some memory, or raise the limit of the agent's cgroup, then: ${start}`
  }
}
