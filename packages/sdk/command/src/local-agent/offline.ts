/** Runs offline operations on a data directory or a backup, in a process of `@hivemind/agent`. */
import { userInfo } from 'node:os'
import { fileURLToPath } from 'node:url'
import { type ErrorDetails, HivemindError } from '@hivemind/base'
import type { Context } from '../context.ts'
import { errorOf } from '../errors.ts'

type Row =
  | { readonly type: 'progress'; readonly step: string }
  | { readonly type: 'answer'; readonly item: unknown }
  | { readonly type: 'failed'; readonly error: ErrorDetails }

/**
 * Run an operation and return its result.
 *
 * @param request - as packages/node/agent/src/offline.ts takes it
 * @throws {HivemindError} the error of the operation; HIVE_CLI_AGENT_DIED without a result; HIVE_CLI_INTERRUPTED
 */
export async function runOffline<Answer>(context: Pick<Context, 'progress' | 'io'>, request: object): Promise<Answer> {
  // Loaded here, so that commands that only read the data directory, such as a plain join, start faster.
  const { spawn } = process.getBuiltinModule('node:child_process')
  const { createInterface } = process.getBuiltinModule('node:readline')
  const main = fileURLToPath(import.meta.resolve('@hivemind/agent/offline'))
  const words = [...(main.endsWith('.ts') ? ['--conditions=hivemind-src'] : []), main]
  const child = spawn(process.execPath, words, { stdio: ['pipe', 'pipe', 'pipe'] })
  const stop = (): void => {
    child.kill('SIGTERM')
  }
  context.io.stop.addEventListener('abort', stop)
  let result: Row | null = null
  let errorOutput = ''
  child.stderr.on('data', chunk => {
    errorOutput = `${errorOutput}${String(chunk)}`.slice(-2_000)
  })
  child.stdin.on('error', () => {}) // The process may exit before it reads; its exit is reported below.
  child.stdin.end(JSON.stringify(request))
  const ended = new Promise<void>(resolve => child.once('close', () => resolve()))
  for await (const line of createInterface({ input: child.stdout })) {
    const row = JSON.parse(line) as Row
    if (row.type === 'progress') context.progress.advance(row.step)
    else result = row
  }
  await ended
  context.progress.clear()
  context.io.stop.removeEventListener('abort', stop)
  return resultOrThrow<Answer>(result, errorOutput, context.io.stop.aborted)
}

/** The current user, as the actor of an offline write. */
export function localActor(): string {
  try {
    return `account:${userInfo().username}`
  } catch {
    return 'account:unknown' // A user ID without a name.
  }
}

function resultOrThrow<Answer>(result: Row | null, errorOutput: string, stopped: boolean): Answer {
  if (result?.type === 'failed') throw new HivemindError(result.error)
  if (result?.type === 'answer') return result.item as Answer
  if (stopped)
    throw new HivemindError(
      errorOf('HIVE_CLI_INTERRUPTED', 'interrupted before the operation finished', { hint: 'Run the command again.' })
    )
  const line =
    errorOutput
      .trim()
      .split('\n')
      .find(text => /Error/.test(text)) ?? errorOutput.trim().slice(-200)
  throw new HivemindError(
    errorOf('HIVE_CLI_AGENT_DIED', `the offline operation exited without a result: ${line}`, {
      hint: 'Report this error.'
    })
  )
}
