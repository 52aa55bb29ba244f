/**
 * Keeps the running nginx in order: it runs the installed files, has its sockets, and none of its processes is stopped.
 * A timer only looks. Changes are made by the reconciler, so that they never overlap with a reload.
 */
import { existsSync, rmSync, statSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { ProcessControl, ProcessStatus } from '@hivemind/role'
import {
  backoffMs,
  childrenOf,
  commandLineOf,
  isStopped,
  readIfAny,
  replacedFilesOf,
  sendSignal
} from '@hivemind/system'
import { announceReload } from '../control/config-loader.ts'
import { FILES } from '../files.ts'
import { testModules } from '../nginx/config-test.ts'
import type { Settings } from '../nginx/config-text.ts'
import { withoutRequests } from '../nginx/exits.ts'
import { acceptingWorkers } from '../nginx/workers.ts'
import { heldPools } from '../routes/groups.ts'
import type { ProxyContext } from '../view.ts'
import { canHandOver, handOver, retireOldWorkers, tryInstalledProgram } from './handover.ts'

type Context = Pick<ProxyContext, 'log' | 'signal' | 'again' | 'view'>

/** A package replaces its files one by one, so they must stay the same for this long. */
const QUIET_MS = 3_000
/** A request that an old worker holds would never learn of its new instance, so a hold delays the change this long. */
const HOLD_MS = 300_000
const RETRY_MS_MAX = 60_000
/** A handover is over after this time, also one that the previous process of the role has ordered. */
const SETTLED_MS = 60_000

export class Upkeep {
  /** The version of the installed files that nginx does not run yet; null if it is up to date. */
  #update: { readonly stamp: string; failures: number; dueMs: number } | null = null
  /** Until when the workers of an earlier program may be left over. */
  #unsettledUntilMs = performance.now() + SETTLED_MS
  /** Why nginx does not run the installed program; empty if it does, or has not tried yet. */
  problem = ''

  get isCurrent(): boolean {
    return this.#update === null
  }

  /** Continue stopped processes, and ask for a reconcile if there is more to do. */
  async check(status: ProcessStatus, context: Context): Promise<void> {
    const master = masterOf(status)
    if (master === null && status.exits > 1 && acceptingWorkers().length > 0) {
      const why = (await testModules('upkeep.conf')) ?? withoutRequests(status.lastExit)
      this.problem = `its workers have lost their master, and a new one fails: ${why}`
    }
    if (master === null) return
    for (const pid of [master, ...childrenOf(master)].filter(isStopped)) {
      context.log('warn', `nginx process ${pid} was stopped by a signal, and has been resumed`)
      sendSignal(pid, 'SIGCONT')
    }
    this.#noteUpdate(master)
    if (this.#update !== null) context.again(Date.now() + Math.ceil(this.#update.dueMs - performance.now()) + 1)
    if (missingFiles().length > 0 || !existsSync(FILES.config)) context.again(Date.now())
    if (performance.now() < this.#unsettledUntilMs && (await retireOldWorkers(master)) === null)
      this.#unsettledUntilMs = performance.now() + SETTLED_MS
  }

  #noteUpdate(master: number): void {
    const stamp = stampOf(master)
    if (stamp === '') [this.#update, this.problem] = [null, '']
    else if (stamp !== this.#update?.stamp) this.#update = { stamp, failures: 0, dueMs: performance.now() + QUIET_MS }
  }

  /** Look for replaced files now, and wait until the first try of them is due. */
  async awaitUpdate(program: ProcessControl, { signal }: Context): Promise<void> {
    const master = masterOf(await program.status())
    if (master !== null) this.#noteUpdate(master)
    const dueMs = this.#update?.failures === 0 ? this.#update.dueMs : 0
    while (performance.now() < dueMs) await delay(dueMs - performance.now(), undefined, { signal })
  }

  /** Complete or cancel the handover of a killed process of the role. */
  async resume(program: ProcessControl): Promise<void> {
    rmSync(FILES.handover, { force: true })
    const master = masterOf(await program.status())
    if (master !== null) await retireOldWorkers(master)
  }

  /**
   * Give nginx its deleted files back. If it cannot hand over, it is stopped, and the reconciler starts it again.
   *
   * @returns whether there was anything to repair
   * @throws if the installed program does not work; then the running one stays
   */
  async repair(program: ProcessControl, settings: Settings, context: Context): Promise<boolean> {
    const master = missingFiles().length === 0 ? null : masterOf(await program.status())
    if (master === null || missingFiles().length === 0) return false
    context.log('warn', `nginx is being restarted, because it has lost ${missingFiles().join(', ')}`)
    await tryInstalledProgram(settings)
    if (canHandOver()) await this.#handOver(master, context)
    else await program.stop()
    return true
  }

  /** Change to the installed program, if that is due. @returns whether that was tried */
  async renew(program: ProcessControl, settings: Settings, context: Context): Promise<boolean> {
    const update = this.#update
    const master = update === null || performance.now() < update.dueMs ? null : masterOf(await program.status())
    if (update === null || master === null || stampOf(master) !== update.stamp) return false
    if (heldPools(context.view.routes).length > 0 && performance.now() < update.dueMs + HOLD_MS) return false
    const [first, ...others] = replacedFilesOf(master)
    const files = others.length === 0 ? `${first} was` : `${first} and ${others.length} more were`
    try {
      await tryInstalledProgram(settings)
      await announceReload(context.signal)
      if (stampOf(master) !== update.stamp) return false
      await this.#handOver(master, context)
      context.log('info', `nginx has switched to the installed program, because ${files} replaced`)
      this.#update = null
      this.problem = ''
    } catch (error) {
      update.dueMs = performance.now() + backoffMs(++update.failures, QUIET_MS, RETRY_MS_MAX)
      // The first failure may only mean that the package is half installed.
      if (update.failures > 1) this.problem = `${files} replaced, and the new nginx fails: ${(error as Error).message}`
    }
    return true
  }

  async #handOver(master: number, { signal }: Context): Promise<void> {
    this.#unsettledUntilMs = performance.now() + SETTLED_MS
    await handOver(master, signal)
  }
}

/** The master takes its title when it has made all its files. @returns null before that, and while it is stopping */
function masterOf({ state, pid }: ProcessStatus): number | null {
  return state === 'ONLINE' && pid !== null && commandLineOf(pid)[0]?.startsWith('nginx: master') === true ? pid : null
}

/** nginx makes these files only when it starts. One that an earlier release has configured may have no relay. */
export const missingFiles = (): readonly string[] =>
  [FILES.control, FILES.relay, FILES.pid].filter(
    path => !existsSync(path) && (path !== FILES.relay || readIfAny(FILES.config)?.includes(`unix:${path};`))
  )

/** A text that changes whenever one of the master's files is replaced; empty if none was. */
const stampOf = (master: number): string =>
  replacedFilesOf(master)
    .map(path => `${path} ${statSync(path, { throwIfNoEntry: false })?.ctimeMs}`)
    .join()
