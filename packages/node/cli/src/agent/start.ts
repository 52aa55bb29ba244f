/**
 * Starts the agent process, or configures one on standby, and reports how it ended.
 *
 * If systemd has a service for the data directory, the agent is started through it. An agent that ran beside its
 * service would not be restarted, stopped or upgraded.
 */
import type { ChildProcess, SpawnOptions } from 'node:child_process'
import { closeSync, existsSync, openSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { type ErrorDetails, EXIT, HivemindError, MALLOC_SETTINGS } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import {
  type AgentSettings,
  isAgentOf,
  lastError,
  runningPid,
  waitingPid,
  writeSettings
} from '@hivemind/command/local-agent'
import { run } from '@hivemind/system'

/** How often to check a process that is not a child of this one. */
const CHECK_MS = 100
/** How long an agent may take between locking its directory and writing its pid file. */
const PID_FILE_MS = 10_000

/** An agent that was started, and may have exited. */
export interface StartedAgent {
  readonly pid: number
  readonly ended: () => { readonly code: number | null; readonly signal: NodeJS.Signals | null } | null
  readonly whenEnded: Promise<void>
}

const ENDED: StartedAgent = { pid: 0, ended: () => ({ code: null, signal: null }), whenEnded: Promise.resolve() }

export const HEAP_OPTIONS = [
  // With the default space for new objects, a leader that has been busy keeps 90 MB more; it does not write faster.
  '--max-semi-space-size=16',
  // Once decoded entries have lived long, V8 would allocate all later ones in the old generation. Each entry that a
  // reader of the log has passed would then stay in memory until a full collection.
  '--no-allocation-site-pretenuring'
] as const

/** Arguments for Node to run the agent, from its sources when this program runs from sources. */
function agentArguments(dataDir: string): string[] {
  const main = fileURLToPath(import.meta.resolve('@hivemind/agent/main'))
  const sources = main.endsWith('.ts') ? ['--conditions=hivemind-src'] : []
  return [...sources, ...HEAP_OPTIONS, main, 'run', '--data-dir', dataDir]
}

/**
 * Write the settings of a new agent. An agent on standby picks them up; otherwise start one.
 *
 * @throws {HivemindError} as `writeSettings` does
 */
export async function configureAndStart(
  dataDir: string,
  settings: AgentSettings,
  token: string | null
): Promise<StartedAgent> {
  const waiting = waitingPid(dataDir)
  writeSettings(dataDir, settings, token)
  return waiting === null ? orItsRival(dataDir, await startAgent(dataDir)) : watchProcess(dataDir, waiting)
}

/**
 * An agent on standby that is still loading has no pid file yet. It may then take the new settings before the agent
 * that was started for them. That is no failure, so the command goes on with the agent that has won.
 */
function orItsRival(dataDir: string, own: StartedAgent): StartedAgent {
  let hasEnded = false
  const whenEnded = own.whenEnded.then(async () => {
    // Any other conflict leaves its error in a file.
    const hasLost = own.ended()?.code === EXIT.conflict && lastError(dataDir) === null
    const rival = hasLost ? await awaitPid(dataDir) : null
    if (rival !== null) await watchProcess(dataDir, rival).whenEnded
    hasEnded = true
  })
  return {
    get pid() {
      return runningPid(dataDir) ?? own.pid
    },
    ended: () => (hasEnded ? own.ended() : null),
    whenEnded
  }
}

async function awaitPid(dataDir: string): Promise<number | null> {
  const endMs = performance.now() + PID_FILE_MS
  while (runningPid(dataDir) === null && performance.now() < endMs) await setTimeout(CHECK_MS)
  return runningPid(dataDir)
}

/** Not imported: node:child_process takes 5 ms to load, and a join with an agent on standby does not need it. */
const spawn = (args: readonly string[], options: SpawnOptions): ChildProcess =>
  process.getBuiltinModule('node:child_process').spawn(process.execPath, args, options)

/** Start the agent by its service, or else in the background, where it writes to agent.log. */
export async function startAgent(dataDir: string): Promise<StartedAgent> {
  rmSync(join(dataDir, 'last-error.json'), { force: true })
  if (await hasService(dataDir)) {
    const pid = await startService(dataDir)
    return pid === null ? ENDED : watchProcess(dataDir, pid)
  }
  const log = openSync(join(dataDir, 'agent.log'), 'a', 0o600)
  try {
    const child = spawn(agentArguments(dataDir), {
      detached: true,
      stdio: ['ignore', log, log],
      env: agentEnvironment(dataDir)
    })
    child.unref()
    return watchChild(child)
  } finally {
    closeSync(log)
  }
}

/**
 * Start the agent of `role dev` on standby. It has a session of its own, so that only the command gets the signals of
 * the terminal, and it ends when its IPC channel closes.
 *
 * @param path - the directory of the role
 */
export function spawnDevAgent(dataDir: string, path: string, inspectorPort: number | null): ChildProcess {
  const inspector = inspectorPort === null ? [] : ['--inspector-port', String(inspectorPort)]
  // These sockets belong to the real agent of this machine.
  const { HIVEMIND_LITE_SOCKET: _lite, NOTIFY_SOCKET: _supervisor, ...env } = agentEnvironment(dataDir)
  const log = openSync(join(dataDir, 'agent.log'), 'a', 0o600)
  try {
    const args = [...agentArguments(dataDir), '--standby', '--role-dev', path, ...inspector]
    return spawn(args, { detached: true, stdio: ['ignore', log, log, 'ipc'], env })
  } finally {
    closeSync(log)
  }
}

/**
 * Run the agent in the foreground: this process becomes the agent (execve), with the same arguments and options for
 * Node as one in the background. So a supervisor has one process to watch, to signal and to kill.
 */
export function runAgent(
  dataDir: string,
  { trace, standby = false }: { readonly trace?: string | undefined; readonly standby?: boolean } = {}
): never {
  const more = ['--foreground', ...(standby ? ['--standby'] : []), ...(trace === undefined ? [] : ['--trace', trace])]
  const agent = [process.execPath, ...agentArguments(dataDir), ...more]
  const [program = '', ...args] = process.pid === 1 && existsSync(SHELL) ? [SHELL, '-c', INIT, 'init', ...agent] : agent
  if (process.execve === undefined) throw new Error('this system cannot replace a process; use hivemind agent start')
  return process.execve(program, [program, ...args], agentEnvironment(dataDir))
}

const SHELL = '/bin/sh'
/**
 * The first process of a container inherits all processes whose parent ended, and must wait for them. Node only waits
 * for its own children, and a shell for all: it stays as the first process, passes signals on, and exits like the
 * agent.
 */
const INIT = `for name in TERM INT HUP; do trap "kill -$name \\$agent" $name; done
"$@" <&0 & agent=$!
while wait $agent; code=$?; kill -0 $agent 2>/dev/null; do :; done
exit $code`

/** Node saves compiled code in the data directory: the next start then takes a quarter less processor time. */
export function agentEnvironment(dataDir: string): NodeJS.ProcessEnv {
  const { HIVEMIND_ADDR: _addr, HIVEMIND_DATA_DIR: _dir, ...env } = process.env
  return { NODE_COMPILE_CACHE: join(dataDir, 'compile-cache'), ...MALLOC_SETTINGS, ...env }
}

/** Watch a process that is not a child of this one. Its exit code is unknown. */
export function watchProcess(dataDir: string, pid: number): StartedAgent {
  const end = { code: null, signal: null }
  const whenEnded = new Promise<void>(resolve => {
    const timer = setInterval(() => {
      if (isAgentOf(dataDir, pid)) return
      clearInterval(timer)
      resolve()
    }, CHECK_MS).unref()
  })
  return { pid, ended: () => (isAgentOf(dataDir, pid) ? null : end), whenEnded }
}

function watchChild(child: ChildProcess): StartedAgent {
  let end: { code: number | null; signal: NodeJS.Signals | null } | null = null
  const whenEnded = new Promise<void>(resolve => {
    child.once('exit', (code, signal) => {
      end = { code, signal }
      resolve()
    })
    child.once('error', () => {
      end = { code: 1, signal: null }
      resolve()
    })
  })
  return { pid: child.pid ?? 0, ended: () => end, whenEnded }
}

/** The error to show for an agent that exited unexpectedly. */
export function exitError(dataDir: string, started: StartedAgent): ErrorDetails {
  const last = lastError(dataDir)
  if (last !== null) return last
  const end = started.ended()
  const how = end?.signal != null ? ` by ${end.signal}` : end?.code == null ? '' : ` with exit code ${end.code}`
  return errorOf('HIVE_CLI_AGENT_DIED', `the agent in ${dataDir} exited${how}${lastLogLine(dataDir)}`, {
    hint: `Read the end of ${join(dataDir, 'agent.log')}.`
  })
}

/** The last error in agent.log, or its last line. */
function lastLogLine(dataDir: string): string {
  try {
    const lines = readFileSync(join(dataDir, 'agent.log'), 'utf8').trimEnd().split('\n').slice(-20)
    const line = lines.findLast(text => /^(error|\w*Error)\b/.test(text)) ?? lines.at(-1) ?? ''
    return line === '' ? '' : `: ${line.slice(0, 400)}`
  } catch {
    return ''
  }
}

const UNIT = 'hivemind.service'
const SERVICE_POLL_MS = 50
const SERVICE_START_MS = 60_000

/** Whether this account can start a service that is enabled for the directory. */
async function hasService(dataDir: string): Promise<boolean> {
  if (process.getuid?.() !== 0 || !existsSync('/run/systemd/system')) return false
  const shown = await run('systemctl', ['show', '--property=ExecStart,UnitFileState', UNIT]).catch(() => null)
  return (
    shown !== null && /^UnitFileState=enabled$/m.test(shown.stdout) && shown.stdout.includes(` --data-dir ${dataDir} `)
  )
}

/**
 * Start the service, or wait for the restart that systemd has planned.
 *
 * @returns the pid of the agent; null if it has already ended with an error
 * @throws {HivemindError} HIVE_CLI_WAIT_OVER
 */
async function startService(dataDir: string): Promise<number | null> {
  await run('systemctl', ['start', '--no-block', UNIT])
  for (
    const endMs = performance.now() + SERVICE_START_MS;
    performance.now() < endMs;
    await setTimeout(SERVICE_POLL_MS)
  ) {
    const hasFailed = lastError(dataDir) !== null // First, because an agent that runs may report an obstacle there.
    const pid = runningPid(dataDir)
    if (pid !== null || hasFailed) return pid
  }
  const hint = 'See why with: systemctl status hivemind'
  throw await waitOverError(dataDir, `${UNIT} has not started an agent`, hint)
}

/** The error for an agent that is late. It names what the agent waits for, if that is known. */
export async function waitOverError(dataDir: string, message: string, hint: string): Promise<HivemindError> {
  const shortage = (await import('./local-checks.ts')).diskShortage(dataDir)
  const obstacles = [lastError(dataDir)?.message, shortage].filter(text => text != null).join('; ')
  return new HivemindError(
    errorOf('HIVE_CLI_WAIT_OVER', obstacles === '' ? message : `${message}: ${obstacles}`, {
      hint: shortage === null ? hint : `Free some space. ${hint}`
    })
  )
}
