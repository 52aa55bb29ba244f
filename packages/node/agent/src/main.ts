/**
 * The agent's process: `main.js run --data-dir DIR [--standby] [--trace FILE]`. `hivemind role dev` adds
 * `--role-dev DIR [--inspector-port PORT]`.
 *
 * This file handles the arguments, the signals and the exit code. The agent itself is in agent.ts.
 */

import { existsSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net'
import { resolve } from 'node:path'
import { isatty } from 'node:tty'
import { parseArgs } from 'node:util'
import { ADDRESS_ATTEMPT_MS, EXIT, HivemindError } from '@hivemind/base'
import { Agent } from './agent.ts'
import { checkProxy } from './os/http-proxy.ts'
import { printLines, standardError, standardOutput } from './os/logging.ts'
import { endProcess, printError } from './os/process-exit.ts'
import { notifySupervisor } from './os/readiness.ts'
import { closeInheritedFiles } from './processes/spawn.ts'
import { Development, type DevelopmentOptions } from './roles/development.ts'
import { forgetFailedJoin, waitForSettings } from './standby.ts'
import { DataDirectory } from './storage/data-directory.ts'
import { isDiskFull, startWithSpace } from './storage/disk-full.ts'
import { archiveState, finishArchiving } from './storage/rejoin.ts'

/** The process ends after this time even when the shutdown is not complete. */
const STOP_MS = 10_000
/** A terminal and npx may both deliver one Ctrl-C. */
const SAME_KEY_MS = 1_000
/** How often an agent without a process of its own checks whether its launcher still runs. */
const LAUNCHER_MS = 500

let agent: Agent | null = null
/** The first signal that asked this process to stop. */
let stopSignal: string | null = null
let stoppedAt = 0
const stopping = new AbortController()

async function main(): Promise<number> {
  const options = readOptions()
  if (options === null) {
    printLines('usage: main.js run --data-dir DIR [--foreground] [--standby] [--trace FILE]')
    return EXIT.usage
  }
  if (!options.isForeground) closeInheritedFiles()
  let directory: DataDirectory | null = null
  try {
    directory = new DataDirectory(options.dataDirectory)
    checkProxy(process.env)
    if (options.development !== null && !mayDevelop(directory)) {
      printLines('--role-dev is only for the new agent that hivemind role dev starts')
      return EXIT.usage
    }
    const development = options.development && new Development(options.development)
    if (development !== null) process.on('disconnect', () => stopOn('the end of role dev'))
    if (options.isStandby && !(await waitForSettings(directory, stopping.signal))) return EXIT.ok
    for (;;) {
      agent = await openAgent(directory, options.trace, development)
      const { ended } = agent
      if (stopSignal === null) await agent.start()
      else void agent.stop(stopSignal) // The signal arrived while the storage was being opened.
      const code = await ended
      if (agent.isQuarantined) continue
      if (agent.rejoins === null)
        // A systemd unit restarts an agent that failed, but not one that was removed.
        return options.isStandby && code !== EXIT.ok && forgetFailedJoin(directory) ? EXIT.failure : code
      archiveState(directory, agent.rejoins.peers, agent.rejoins.avoid)
    }
  } catch (error) {
    if (stopSignal !== null && isDiskFull(error)) {
      directory?.removeOwnPid() // It was waiting for space.
      return EXIT.ok
    }
    if (!(error instanceof HivemindError)) throw error
    if (stopSignal !== null && error.code === 'HIVE_NET_LISTEN') return EXIT.ok // It was waiting for its address.
    if (error.code !== 'HIVE_AGENT_RUNNING') directory?.writeLastError(error.details)
    printError(error)
    return error.details.exit
  }
}

/** Such an agent may leave hangs undetected, and removes its roles when it stops. So it never runs a real node. */
const mayDevelop = (directory: DataDirectory): boolean =>
  process.connected === true && !directory.wasMember() && !existsSync(directory.file('agent.json'))

/** Open the agent. On a full disk it waits for space, and says so. */
function openAgent(directory: DataDirectory, trace: string | null, development: Development | null): Promise<Agent> {
  const open = async (): Promise<Agent> => {
    finishArchiving(directory)
    return await Agent.open(directory, trace, development)
  }
  return startWithSpace(
    open,
    ({ message }) => {
      printLines(`the disk is full; the agent waits for space: ${message}`)
      notifySupervisor(`STATUS=waiting for disk space: ${message}`)
    },
    stopping.signal
  )
}

interface Options {
  readonly dataDirectory: string
  readonly isForeground: boolean
  readonly isStandby: boolean
  readonly trace: string | null
  readonly development: DevelopmentOptions | null
}

/** Command line options; null when they are invalid. */
function readOptions(): Options | null {
  try {
    const { positionals, values } = parseArgs({
      allowPositionals: true,
      options: {
        'data-dir': { type: 'string' },
        foreground: { type: 'boolean', default: false },
        standby: { type: 'boolean', default: false },
        trace: { type: 'string' },
        'role-dev': { type: 'string' },
        'inspector-port': { type: 'string' }
      }
    })
    const { 'data-dir': path = '', foreground: isForeground, standby: isStandby, trace } = values
    if (positionals[0] !== 'run' || path === '' || trace === '') return null
    const { 'role-dev': role, 'inspector-port': port } = values
    return {
      dataDirectory: resolve(path),
      isForeground,
      isStandby,
      trace: trace === undefined ? null : resolve(trace),
      development: role === undefined ? null : { path: role, inspectorPort: port === undefined ? null : Number(port) }
    }
  } catch {
    return null
  }
}

/** systemd and shells may send a signal several times. Only a second Ctrl-C on a terminal ends the process at once. */
function stopOn(signal: string): void {
  const isImpatient = signal === 'SIGINT' && isatty(0) && performance.now() - stoppedAt > SAME_KEY_MS
  if (stopSignal !== null) return isImpatient ? process.exit(EXIT.interrupted) : undefined
  stopSignal = signal
  stoppedAt = performance.now()
  notifySupervisor('STOPPING=1')
  stopping.abort()
  setTimeout(() => void endProcess(EXIT.failure, true), STOP_MS).unref()
  void agent?.stop(signal)
}

/** An error that no caller handles leaves the state in memory undefined. */
function stopOnBug(error: unknown): void {
  if (agent !== null) return agent.stopOnInternalError(error)
  printLines(`error: ${error instanceof Error ? error.stack : String(error)}`)
  void endProcess(EXIT.failure)
}

/** A launcher on an old version of Node cannot be replaced by the agent, which ends with it instead. */
function endWithLauncher(): void {
  const launcher = process.ppid
  if (process.env['HIVEMIND_LAUNCHER'] !== String(launcher)) return
  setInterval(() => {
    if (process.ppid !== launcher) stopOn('the end of its launcher')
  }, LAUNCHER_MS).unref()
}

process.on('uncaughtException', stopOnBug)
process.on('unhandledRejection', stopOnBug)
for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => stopOn(signal))
process.on('SIGHUP', () => {
  for (const output of [standardOutput, standardError]) output.reopen()
})
process.on('SIGUSR1', () => {}) // Node would open a debugger.
setDefaultAutoSelectFamilyAttemptTimeout(ADDRESS_ATTEMPT_MS)
endWithLauncher()
flushCompileCache() // Node saves compiled code at the exit otherwise, which a killed process does not reach.
await endProcess(await main())
