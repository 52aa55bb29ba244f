/** Runs `hivemind` and `hivemind-lite` as processes. Commands for the agent of a node are typed through `Node`. */
import { type ChildProcess, spawn } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { noteCommand } from './until.ts'

export const HIVEMIND = fileURLToPath(new URL('../../packages/node/cli/bin/hivemind.js', import.meta.url))
const LITE = fileURLToPath(new URL('../../packages/node/cli/bin/hivemind-lite.js', import.meta.url))
/** The program that users run; `scripts/testing/build.ts` builds it first. */
export const AGENT = fileURLToPath(new URL('../../packages/node/agent/bundle/main.js', import.meta.url))

export interface CommandResult {
  readonly code: number | null
  readonly stdout: string
  readonly stderr: string
}

/** Options besides the arguments of a command. */
export interface RunOptions {
  readonly input?: string | Uint8Array
  readonly env?: NodeJS.ProcessEnv
  /** Prefix of the command, such as `ip netns exec NAME`. */
  readonly prefix?: readonly string[]
}

/**
 * What follows `hivemind`. The first part is a line that is split at its spaces, or a list of words. Each further text
 * is one word: `('log append --type till.ordered -', { input })`, or `('user add ada', publicKey)`.
 */
export type Command = readonly [line: string | readonly string[], ...more: ReadonlyArray<string | RunOptions>]

export function parse([line, ...more]: Command): { readonly words: readonly string[]; readonly options: RunOptions } {
  return {
    words: [...(typeof line === 'string' ? line.split(' ') : line), ...more.filter(part => typeof part === 'string')],
    options: more.find(part => typeof part !== 'string') ?? {}
  }
}

function environment(more: NodeJS.ProcessEnv = {}): NodeJS.ProcessEnv {
  const { HIVEMIND_ADDR: _addr, HIVEMIND_DATA_DIR: _dir, NODE_EXTRA_CA_CERTS: _certs, ...env } = process.env
  return { ...env, NO_COLOR: '1', ...more }
}

/** Run a command to its end. */
export async function run(words: readonly string[], binary = HIVEMIND, given: RunOptions = {}): Promise<CommandResult> {
  const [command = '', ...rest] = [...(given.prefix ?? []), process.execPath, binary, ...words]
  const child = spawn(command, rest, { stdio: ['pipe', 'pipe', 'pipe'], env: environment(given.env) })
  child.stdin.on('error', () => {}) // A command that reads no input may end before all of it is written.
  child.stdin.end(given.input ?? '')
  let stdout = ''
  let stderr = ''
  child.stdout.on('data', chunk => {
    stdout += String(chunk)
  })
  child.stderr.on('data', chunk => {
    stderr += String(chunk)
  })
  const code = await new Promise<number | null>(resolve => child.on('close', resolve))
  noteCommand(`${words.join(' ')}\nexit ${code}\n${stderr}${stdout}`)
  return { code, stdout, stderr }
}

export const lite = (words: readonly string[], given?: RunOptions): Promise<CommandResult> => run(words, LITE, given)

/** A command that keeps running: its output so far, and its end. */
export interface RunningCommand {
  readonly child: ChildProcess
  readonly written: () => string
  readonly ended: Promise<void>
}

/** Start a command and collect its output, optionally on a terminal (util-linux script). */
export function startCommand(words: readonly string[], on: 'pipe' | 'terminal' = 'pipe', env = {}): RunningCommand {
  const line = [process.execPath, HIVEMIND, ...words]
  const [command = '', ...rest] = on === 'pipe' ? line : ['script', '-qec', line.join(' '), '/dev/null']
  const look = on === 'pipe' ? {} : { NO_COLOR: '', TERM: 'xterm' }
  const child = spawn(command, rest, { stdio: ['pipe', 'pipe', 'pipe'], env: environment({ ...look, ...env }) })
  let written = ''
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', chunk => {
      written += String(chunk)
    })
  return { child, written: () => written, ended: new Promise(resolve => child.on('close', () => resolve())) }
}

/** @throws when the command failed, with its output */
export function expectOk(result: CommandResult): CommandResult {
  if (result.code !== 0) throw new Error(`exit ${result.code}\n${result.stdout}${result.stderr}`)
  return result
}
