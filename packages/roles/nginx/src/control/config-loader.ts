/**
 * Makes nginx load changed routes: renders the configuration, tests it, and reloads nginx. If that fails, the last
 * working configuration stays. A configuration is identified by its generation, a digest of its text.
 */
import { existsSync, readFileSync, statSync, truncateSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import type { Context, ProcessControl } from '@hivemind/role'
import { replaceFileSync } from '@hivemind/system'
import { FILES } from '../files.ts'
import { withoutPorts } from '../listeners/listeners.ts'
import { waitUntilClosed } from '../listeners/ports.ts'
import type { ListeningSocket } from '../listeners/sockets.ts'
import { RefusedRoutes, testConfig } from '../nginx/config-test.ts'
import { type ConfigText, renderConfig, type Settings } from '../nginx/config-text.ts'
import { startProgram } from '../nginx/exits.ts'
import { acceptingWorkers, endOldWorkers, isAccepting } from '../nginx/workers.ts'
import { placeholderForRefused, type Route } from '../routes/route.ts'
import { askGeneration, askNginx } from './client.ts'

/** Each reload closes the idle connections of clients, so reloads are at least this far apart. */
const RELOAD_MS = 1_000
/** Time in which nginx must load a configuration that it has tested. */
const LOADED_MS = 60_000
/** A reload is announced this long before, so that a busy client gets one more answer that closes its connection. */
const ANNOUNCED_MS = 250
const POLL_MS = 20

type LoadContext = Pick<Context<unknown>, 'signal' | 'progress'>

export class ConfigLoader {
  readonly #refused = new RefusedRoutes()
  #nextReloadMs = 0
  #isReloadDue = false
  #replacedWorkers: readonly number[] = []
  /** What nginx has loaded last. Comparing with it is much faster than rendering thousands of routes again. */
  #last: { readonly routes: readonly Route[]; readonly settings: string; readonly generation: string } | null = null
  readonly #isCrashing: () => boolean

  constructor(isCrashing: () => boolean) {
    this.#isCrashing = isCrashing
  }

  /** Whether a new connection can still get older routes than those of the last `load`. */
  get isPending(): boolean {
    this.#replacedWorkers = this.#replacedWorkers.filter(isAccepting)
    return this.#isReloadDue || this.#replacedWorkers.length > 0
  }

  /** Why nginx refuses a route; null when it does not. */
  refusal(route: Route): string | null {
    return this.#refused.reason(route)
  }

  /** Milliseconds until `load` must test refused routes again; null when there are none. */
  retestMs(): number | null {
    return this.#refused.waitMs(performance.now())
  }

  /**
   * Load the routes that nginx accepts.
   *
   * @param inTheWay - nginx binds new sockets before it closes old ones, so these need a reload of their own
   * @returns null, or the milliseconds until it may be reloaded again
   * @throws when nginx does not load them; then it goes on with what it had
   */
  async load(
    routes: readonly Route[],
    settings: Settings,
    program: ProcessControl,
    context: LoadContext,
    inTheWay: readonly ListeningSocket[] = []
  ): Promise<number | null> {
    const waitMs = await this.#load(routes, settings, program, context, inTheWay)
    this.#isReloadDue = waitMs !== null
    return waitMs
  }

  async #load(
    routes: readonly Route[],
    settings: Settings,
    program: ProcessControl,
    { signal, progress }: LoadContext,
    inTheWay: readonly ListeningSocket[]
  ): Promise<number | null> {
    // A deleted file is written again, because nginx needs it for its next start.
    const present = existsSync(FILES.config) ? await askGeneration() : null
    const last = this.#last
    const isSame =
      last !== null &&
      last.generation === present &&
      last.settings === JSON.stringify(settings) &&
      last.routes.length === routes.length &&
      routes.every((route, index) => route === last.routes[index])
    const mustRetest = this.retestMs() === 0
    if (isSame && !mustRetest) return null
    if (mustRetest || this.#render(routes, settings).generation !== present) {
      const waitMs = this.#nextReloadMs - performance.now()
      if (waitMs > 0) return waitMs
      await this.#refuseInvalid(routes, settings, progress)
    }
    const config = this.#render(routes, settings)
    const { generation } = config
    if (generation !== present) {
      if (inTheWay.length > 0) {
        await this.#replace(this.#render(routes, withoutPorts(settings, inTheWay)), program, signal)
        await waitUntilClosed(inTheWay, signal)
      }
      await this.#replace(config, program, signal)
      endOldWorkers()
      this.#nextReloadMs = performance.now() + RELOAD_MS
    }
    this.#last = { routes, settings: JSON.stringify(settings), generation }
    return null
  }

  /** The configuration without the routes that nginx refuses. */
  #render(routes: readonly Route[], settings: Settings): ConfigText {
    const accepted = routes.flatMap(route => (this.refusal(route) === null ? route : placeholderForRefused(route)))
    return renderConfig(accepted, settings)
  }

  /** Find the routes that nginx refuses. Among thousands, that takes many tests. */
  async #refuseInvalid(routes: readonly Route[], settings: Settings, progress: () => void): Promise<void> {
    const test = async (some: readonly Route[]): Promise<string | null> =>
      await testConfig(renderConfig(some, settings).text).finally(progress)
    const hasRefused = await this.#refused.test(routes, test, performance.now())
    const problem = hasRefused ? await testConfig(this.#render(routes, settings).text) : null
    if (problem !== null) throw new Error(`nginx refuses its configuration: ${problem}`)
  }

  async #replace({ text, generation }: ConfigText, program: ProcessControl, signal: AbortSignal): Promise<void> {
    // The old file is restored only for an nginx that runs. Otherwise that file may be the reason why it cannot start.
    const before =
      existsSync(FILES.config) && (await askGeneration()) !== null ? readFileSync(FILES.config, 'utf8') : null
    replaceFileSync(FILES.config, text)
    try {
      if (existsSync(FILES.errorLog)) truncateSync(FILES.errorLog)
      const { pid } = await program.status()
      // Waiting for such workers would only delay the change to a repaired package.
      if (before === null && pid !== null && this.#isCrashing()) throw new Error('nginx workers keep crashing')
      if ((await startProgram(program)) === pid) {
        await announceReload(signal)
        this.#replacedWorkers = acceptingWorkers()
        await program.signal('SIGHUP')
      }
      await waitUntilLoaded(generation, signal)
    } catch (error) {
      this.#replacedWorkers = []
      // nginx goes on with what it has loaded, and must find that again when it restarts.
      if (before !== null && !signal.aborted) replaceFileSync(FILES.config, before)
      throw error
    }
  }
}

/** Let busy clients give up the connections that the reload will close: see `reload.lua`. */
export async function announceReload(signal?: AbortSignal): Promise<void> {
  const answer = await askNginx('PUT', '/reload').catch(() => null)
  if (answer?.status === 200) await delay(ANNOUNCED_MS, undefined, { signal })
}

async function waitUntilLoaded(generation: string, signal: AbortSignal): Promise<void> {
  const endMs = performance.now() + LOADED_MS
  while ((await askGeneration()) !== generation) {
    // No reload brings the socket back, and waiting would only delay its repair.
    const problem = readErrors() || (existsSync(FILES.control) ? '' : 'its control socket is gone')
    if (problem !== '') throw new Error(`nginx did not load the configuration: ${problem}`)
    if (performance.now() > endMs) throw new Error(`nginx did not load the configuration in ${LOADED_MS / 1_000} s`)
    await delay(POLL_MS, undefined, { signal })
  }
}

/** What nginx has written about its last start or reload, when that failed. */
export function readErrors(): string {
  if (!existsSync(FILES.errorLog) || statSync(FILES.errorLog).size === 0) return ''
  const [first = ''] = readFileSync(FILES.errorLog, 'utf8').split('\n')
  return first.replace(/^.*\[emerg\] (\d+#\d+: )?/, '').slice(0, 300)
}
