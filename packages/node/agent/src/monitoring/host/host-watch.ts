/**
 * The checks of what changes slowly: supplies, the data directory, addresses, the default route, the clock, expiry and
 * outdated programs. They run beside the monitor and less often, and the monitor takes their latest findings.
 */
import type { HistorySource } from '../../history/history.ts'
import type { AgentContext } from '../../runtime/runtime.ts'
import type { Finding } from '../finding.ts'
import { ClockCheck } from './clock.ts'
import { DataDirectoryCheck } from './data-directory.ts'
import { DefaultRouteCheck } from './default-route.ts'
import { certificateFindings, TokenCheck } from './expiry.ts'
import { addressFindings, lostAddresses } from './listen-addresses.ts'
import { ProgramCheck } from './outdated-programs.ts'
import { lowSupplies, readSupplies, type Supply, supplyFindings } from './supplies.ts'

/** Every third check of the monitor, whose timer is not exact. */
const READING_MS = 14_500

export interface HostWatchOptions extends AgentContext {
  readonly https: () => { readonly certificate: string } | null
  readonly history: () => HistorySource
  readonly fixedAddresses: () => readonly string[]
  readonly restoreSockets: () => Promise<unknown>
}

type Check = () => Promise<readonly Finding[]>

/** A peak that only one reading has seen is no problem. */
const ifRepeated = (findings: readonly Finding[]): readonly Finding[] =>
  findings.map(finding => ({ ...finding, afterMs: READING_MS }))

export class HostWatch {
  readonly #log: AgentContext['log']
  readonly #checks: readonly Check[]
  readonly #latest = new Map<Check, readonly Finding[]>()
  readonly #running = new Set<Check>()
  #low: readonly Supply[] = []
  #dueMs = 0

  constructor (options: HostWatchOptions) {
    const { kernel, runtime, dataDirectory, https, history, fixedAddresses, restoreSockets, log } = options
    const directory = new DataDirectoryCheck(dataDirectory)
    const route = new DefaultRouteCheck()
    const [clock, tokens, programs] = [new ClockCheck(options), new TokenCheck(), new ProgramCheck(dataDirectory)]
    this.#log = log
    this.#checks = [
      async () => await directory.findings(kernel.name),
      async () => {
        // A directory that was replaced or emptied may be meant for another agent.
        if ((await directory.findings(kernel.name)).length === 0) await restoreSockets()
        return []
      },
      async () => ifRepeated(addressFindings(kernel.name, await lostAddresses(fixedAddresses()))),
      async () => ifRepeated(route.findings(kernel.name)),
      async () => {
        this.#low = lowSupplies(await readSupplies(dataDirectory), this.#low)
        return ifRepeated(supplyFindings(kernel.name, this.#low))
      },
      async () => certificateFindings(kernel.name, https()?.certificate ?? '', runtime.wallClock.now()),
      async () => kernel.control.voters.includes(kernel.self)
        ? await tokens.findings(kernel.control, history(), runtime.wallClock.now())
        : [],
      async () => ifRepeated(await clock.findings()),
      async () => await programs.findings(kernel.name, kernel.control)
    ]
  }

  /** The findings of the latest reading. This begins the next one if it is due. */
  findings (): readonly Finding[] {
    if (performance.now() >= this.#dueMs) {
      this.#dueMs = performance.now() + READING_MS
      for (const check of this.#checks) void this.#run(check)
    }
    return this.#checks.flatMap(check => this.#latest.get(check) ?? [])
  }

  /**
   * A check that fails keeps its findings, because a failure does not mean that they are solved. One that hangs holds
   * up no other, and is not begun again, because each hanging read occupies one of Node's few threads.
   */
  async #run (check: Check): Promise<void> {
    if (this.#running.has(check)) return
    this.#running.add(check)
    try {
      this.#latest.set(check, await check())
    } catch (error) { this.#log.warn({ error: String(error) }, 'cannot check this host; trying again later') }
    this.#running.delete(check)
  }
}
