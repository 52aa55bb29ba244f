/** Runs the health checks of the containers of this node. */
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import { replaceFileSync } from '@hivemind/system'
import type { GuestPlace, Process } from '../../driver.ts'
import { type RunRecord, readRun, writeRun } from '../run-record.ts'
import { execute } from './exec.ts'
import { afterCheck, type Check, type Health, postponed, STARTING, type Stage } from './health-rules.ts'
import { failedCheckOf } from './output.ts'
import { stageOf } from './stage.ts'

type Place = Pick<GuestPlace, 'directory'>

/** How soon the result of a check is noticed. */
const CHECKING_MS = 100
/** So much is kept of each of its two outputs. The rest is read with pauses, because it may have no end. */
const OUTPUT_BYTES_MAX = 4_096
const SURPLUS_PAUSE_MS = 2

interface Watched {
  readonly startedAt: number
  /** The same time, by a clock that nobody sets. */
  readonly zeroMs: number
  health: Health
  wasHealthy: boolean
  isChecking: boolean
}

export class HealthChecks {
  readonly #watched = new Map<string, Watched>()

  /** Begin a check if one is due. @returns what is known so far about a container that runs */
  look (place: Place, run: RunRecord): Pick<Process, 'problem' | 'program'> {
    const { check, startedAt, health: noted, wasHealthy = false, isAsked } = run
    if (check === undefined) return {}
    let watched = this.#watched.get(place.directory)
    if (watched?.startedAt !== startedAt) {
      const zeroMs = performance.now() - Math.max(0, Date.now() - startedAt)
      watched = {
        startedAt,
        zeroMs,
        health: { ...STARTING, state: noted ?? 'starting' },
        wasHealthy,
        isChecking: false
      }
      this.#watched.set(place.directory, watched)
    }
    const { zeroMs, isChecking, health: { state, failure, nextMs } } = watched
    if (!isChecking && !isAsked && performance.now() - zeroMs >= nextMs) void this.#check(place, run, check, watched)
    const problem = `its health check fails${failure && `: ${failure}`}`
    const program = { health: state, ...watched.wasHealthy && { wasHealthy: true } }
    return { program, ...state === 'unhealthy' && { problem } }
  }

  /** Time until a check is due, or may have ended; undefined without checks. */
  nextLookMs ({ directory }: Place): number | undefined {
    const watched = this.#watched.get(directory)
    if (watched === undefined) return undefined
    const dueMs = watched.zeroMs + watched.health.nextMs - performance.now()
    return watched.isChecking || dueMs <= 0 ? CHECKING_MS : dueMs
  }

  /** It does not run any more. */
  forget ({ directory }: Place): void { this.#watched.delete(directory) }

  async #check (place: Place, { pid, ports }: RunRecord, check: Check, watched: Watched): Promise<void> {
    const findStage = (): Stage =>
      ports === undefined || watched.health.state === 'healthy' ? 'serving' : stageOf(pid, ports)
    const stage = findStage()
    const later = postponed(watched.health, check, performance.now() - watched.zeroMs, stage)
    if (later !== null) {
      watched.health = later
      return
    }
    watched.isChecking = true
    const { failure, output } = await runCheck(place, check)
      .catch((error: Error) => ({ failure: error.message, output: '' }))
    // A temporary server may have begun or ended during the check.
    const isInitializing = failure === '' && [stage, findStage()].includes('initializing')
    watched.health = afterCheck(watched.health, check, failure, performance.now() - watched.zeroMs, isInitializing)
    watched.wasHealthy ||= watched.health.state === 'healthy'
    watched.isChecking = false
    // So that a restart of the role does not make a healthy container `starting`.
    const [record, { health: { state }, wasHealthy }] = [readRun(place), watched]
    if (record?.startedAt !== watched.startedAt) return
    try {
      if (state === 'unhealthy') replaceFileSync(failedCheckOf(place), output, { durable: false })
      if (record.health !== state) writeRun(place, { ...record, health: state, wasHealthy })
    } catch { /* The disk is full; the next check tries again. */ }
  }
}

async function beginningOf (stream: Readable): Promise<string> {
  let kept = Buffer.alloc(0)
  for await (const chunk of stream) {
    if (kept.length < OUTPUT_BYTES_MAX) kept = Buffer.concat([kept, chunk as Buffer])
    else await delay(SURPLUS_PAUSE_MS)
  }
  return kept.toString('utf8', 0, OUTPUT_BYTES_MAX).trimEnd()
}

/** `failure` is empty if it has passed. Viewers read that, so it has nothing of the output, which may be secret. */
async function runCheck (place: Place, { command, timeoutMs }: Check): Promise<{ failure: string, output: string }> {
  const program = execute(place, { command })
  program.stdin.end()
  let isLate = false
  const timer = setTimeout(() => {
    isLate = true
    program.kill()
  }, timeoutMs).unref()
  const [code, ...texts] = await Promise.all([program.exit, beginningOf(program.stdout), beginningOf(program.stderr)])
  clearTimeout(timer)
  const output = texts.filter(Boolean).map(text => `${text}\n`).join('')
  if (isLate) return { failure: `it did not end in ${timeoutMs / 1_000} s`, output }
  return { failure: code === 0 ? '' : `it has ended with exit code ${code}`, output }
}
