/** Runs the health checks of the containers of this node. */
import type { GuestPlace, Process } from '../../driver.ts'
import { type RunRecord, readRun, writeRun } from '../run-record.ts'
import { execute } from './exec.ts'
import { afterCheck, type Check, type Health, postponed, STARTING, type Stage } from './health-rules.ts'
import { stageOf } from './stage.ts'

type Place = Pick<GuestPlace, 'directory'>

/** How soon the result of a check is noticed. */
const CHECKING_MS = 100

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
    const failure = await runCheck(place, check).catch((error: Error) => error.message)
    // A temporary server may have begun or ended during the check.
    const isInitializing = failure === '' && [stage, findStage()].includes('initializing')
    watched.health = afterCheck(watched.health, check, failure, performance.now() - watched.zeroMs, isInitializing)
    watched.wasHealthy ||= watched.health.state === 'healthy'
    watched.isChecking = false
    // So that a restart of the role does not make a healthy container `starting`.
    const [record, { health: { state }, wasHealthy }] = [readRun(place), watched]
    if (record?.startedAt !== watched.startedAt || record.health === state) return
    try {
      writeRun(place, { ...record, health: state, wasHealthy })
    } catch { /* The disk is full; the next check tries again. */ }
  }
}

/** What it prints may be secret, or have no end. @returns why it has failed; empty if it has not */
async function runCheck (place: Place, { command, timeoutMs }: Check): Promise<string> {
  const program = execute(place, { command, isSilent: true })
  program.stdin.end()
  let isLate = false
  const timer = setTimeout(() => {
    isLate = true
    program.kill()
  }, timeoutMs).unref()
  const code = await program.exit
  clearTimeout(timer)
  return isLate ? `it did not end in ${timeoutMs / 1_000} s` : code === 0 ? '' : `it has ended with exit code ${code}`
}
