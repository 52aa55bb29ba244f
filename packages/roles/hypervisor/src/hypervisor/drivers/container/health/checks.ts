/**
 * Runs the health checks of the containers of this node. A `CheckShell` starts the routine ones. runc starts each one
 * that can change the state of a container, so no container becomes healthy or unhealthy by the word of its shell.
 */
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { replaceFileSync } from '@hivemind/system'
import type { Process } from '../../../driver.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { execute } from '../exec/exec.ts'
import { readPrivateCheck } from '../mounts/replica.ts'
import { failedCheckOf } from '../output.ts'
import { type Check, type RunRecord, readRun, writeRun } from '../run-record.ts'
import { CheckShell } from './check-shell.ts'
import {
  afterCheck,
  type Health,
  isRoutine,
  newRound,
  nextCheckMs,
  postponeIfEarly,
  type Round,
  roundAfterCheck,
  STARTING,
  type Stage
} from './rules.ts'
import { stageOf, takesConnections } from './stage.ts'

type Place = Pick<GuestPlace, 'directory'>

/** How soon the result of a check is noticed. */
const CHECKING_MS = 100
/** This much of a check's stdout and stderr is kept. The rest is read with pauses, because it may be endless. */
const OUTPUT_BYTES_MAX = 4_096
const SURPLUS_PAUSE_MS = 2

interface Watched {
  readonly startedAt: number
  /** `startedAt` on the monotonic clock. */
  readonly zeroMs: number
  health: Health
  wasHealthy: boolean
  isChecking: boolean
  round?: Round | undefined
  readonly check: Check
  /** `unfit` once a new shell has failed its first check: the image may have none, or the check may not work in it. */
  shell: CheckShell | 'none' | 'unfit'
}

/**
 * `failure` is empty if the check has passed. Viewers can read it, so it never quotes the output, which may be secret.
 */
interface Result {
  readonly failure: string
  readonly output: string
}

export class HealthChecks {
  readonly #watched = new Map<string, Watched>()

  /**
   * Begin a check if one is due.
   *
   * @param roundName - the round of tests that the deployer asks for
   * @returns what is known so far about a container that runs
   */
  poll(place: Place, run: RunRecord, roundName?: string): Pick<Process, 'problem' | 'program'> {
    const { check, startedAt, health: noted, wasHealthy = false, isAsked } = run
    if (check === undefined) return {}
    let watched = this.#watched.get(place.directory)
    if (watched?.startedAt !== startedAt) {
      this.forget(place)
      const zeroMs = performance.now() - Math.max(0, Date.now() - startedAt)
      watched = {
        startedAt,
        zeroMs,
        health: { ...STARTING, state: noted ?? 'starting' },
        wasHealthy,
        isChecking: false,
        check: { ...check, command: readPrivateCheck(place) ?? check.command },
        shell: 'none'
      }
      this.#watched.set(place.directory, watched)
    }
    if (watched.round?.name !== roundName) watched.round = roundName === undefined ? undefined : newRound(roundName)
    const {
      zeroMs,
      isChecking,
      round,
      health: { state, failure }
    } = watched
    const nextMs = nextCheckMs(watched.health, round)
    if (!isChecking && !isAsked && performance.now() - zeroMs >= nextMs) void this.#check(place, run, watched)
    const problem = `its health check fails${failure && `: ${failure}`}`
    const lastCheck = round !== undefined && round.checks > 0 && { round: round.name, problem: round.failure }
    const program = { health: state, ...(watched.wasHealthy && { wasHealthy: true }), ...(lastCheck && { lastCheck }) }
    return { program, ...(state === 'unhealthy' && { problem }) }
  }

  /** Time until a check is due, or may have ended; undefined if there is no hurry. */
  nextLookMs({ directory }: Place): number | undefined {
    const watched = this.#watched.get(directory)
    if (watched === undefined) return undefined
    if (watched.isChecking && watched.round === undefined && isRoutine(watched.health, watched.check)) return undefined
    const dueMs = watched.zeroMs + nextCheckMs(watched.health, watched.round) - performance.now()
    return watched.isChecking || dueMs <= 0 ? CHECKING_MS : Math.ceil(dueMs) + 1 // Timers may fire a little early.
  }

  /** @returns a test of whether a check has ended since `poll` reported that state */
  watchResult({ directory }: Place, state: Health['state'] | undefined): () => boolean {
    const watched = this.#watched.get(directory)
    const wasChecking = watched?.isChecking
    return () => watched?.isChecking !== wasChecking || watched?.health.state !== state
  }

  /** Stop watching a container that has ended. */
  forget({ directory }: Place): void {
    const shell = this.#watched.get(directory)?.shell
    if (shell instanceof CheckShell) shell.close()
    this.#watched.delete(directory)
  }

  async #check(place: Place, { pid, ports }: RunRecord, watched: Watched): Promise<void> {
    const { check, round } = watched
    const isExtra = performance.now() - watched.zeroMs < watched.health.nextMs
    const findStage = (): Stage =>
      ports === undefined || watched.health.state === 'healthy' ? 'serving' : stageOf(pid, ports)
    const stage = findStage()
    const later = postponeIfEarly(watched.health, check, performance.now() - watched.zeroMs, stage)
    if (later !== null) {
      watched.health = later
      return
    }
    watched.isChecking = true
    const { failure, output } = await runCheck(place, watched).catch((error: Error) => ({
      failure: error.message,
      output: ''
    }))
    // A temporary server may have begun or ended during the check.
    const isInitializing = failure === '' && [stage, findStage()].includes('initializing')
    const atMs = performance.now() - watched.zeroMs
    if (round !== undefined && round === watched.round) watched.round = roundAfterCheck(round, failure, atMs)
    // Extra checks must not use up the retries sooner than the interval allows.
    if (!isExtra || failure === '') watched.health = afterCheck(watched.health, check, failure, atMs, isInitializing)
    watched.wasHealthy ||= watched.health.state === 'healthy'
    watched.isChecking = false
    // Save the state, so that a healthy container is not `starting` again after a restart of the role.
    const record = readRun(place)
    const {
      health: { state },
      wasHealthy
    } = watched
    if (record?.startedAt !== watched.startedAt) return
    try {
      // A check that dies with its stopping container must not replace the output that says why it was stopped.
      if (state === 'unhealthy' && !record.isAsked) replaceFileSync(failedCheckOf(place), output, { durable: false })
      if (record.health === state) return
      const isServer = state === 'healthy' && record.restartsServer === true && takesConnections(pid)
      writeRun(place, { ...record, health: state, wasHealthy, ...(isServer && { isServer }) })
    } catch {
      /* The disk is full; the next check tries again. */
    }
  }
}

async function readTruncated(stream: Readable): Promise<string> {
  let kept = Buffer.alloc(0)
  for await (const chunk of stream) {
    if (kept.length < OUTPUT_BYTES_MAX) kept = Buffer.concat([kept, chunk as Buffer])
    else await delay(SURPLUS_PAUSE_MS)
  }
  return kept.toString('utf8', 0, OUTPUT_BYTES_MAX).trimEnd()
}

async function runCheck(place: Place, watched: Watched): Promise<Result> {
  const failure = isRoutine(watched.health, watched.check) ? await runInShell(place, watched) : null
  return failure === null ? await runWithRunc(place, watched.check) : { failure, output: '' }
}

/** @returns why the check has failed; empty if it has passed; null if the shell has no answer */
async function runInShell(place: Place, watched: Watched): Promise<string | null> {
  const isNew = watched.shell === 'none'
  if (isNew) watched.shell = await CheckShell.start(place).catch(() => 'unfit' as const)
  const { shell, check } = watched
  if (!(shell instanceof CheckShell)) return null
  const { result: code, lateness } = await inTime(shell.run(check.command), check, shell)
  if (code === 0) return ''
  shell.close()
  watched.shell = isNew ? 'unfit' : 'none'
  return lateness || (code === null ? null : failureOf(code))
}

async function runWithRunc(place: Place, check: Check): Promise<Result> {
  const program = execute(place, { command: check.command })
  program.stdin.end()
  const ended = Promise.all([program.exit, readTruncated(program.stdout), readTruncated(program.stderr)])
  const {
    result: [code, ...texts],
    lateness
  } = await inTime(ended, check, program)
  return {
    failure: lateness || failureOf(code),
    output: texts
      .filter(Boolean)
      .map(text => `${text}\n`)
      .join('')
  }
}

/** What a POSIX shell means by these codes. Problems omit the output of a check, because it may hold secrets. */
const SHELL_CODES: Readonly<Record<number, string>> = { 126: ' (command not executable)', 127: ' (command not found)' }

export const failureOf = (code: number): string =>
  code === 0 ? '' : `it exited with code ${code}${SHELL_CODES[code] ?? ''}`

/** Kills the program when the check's time is over. `lateness` then says so, and is otherwise empty. */
async function inTime<Value>(ended: Promise<Value>, { timeoutMs }: Check, program: { kill: () => void }) {
  let lateness = ''
  const timer = setTimeout(() => {
    lateness = `it timed out after ${timeoutMs / 1_000} s`
    program.kill()
  }, timeoutMs).unref()
  const result = await ended
  clearTimeout(timer)
  return { result, lateness }
}
