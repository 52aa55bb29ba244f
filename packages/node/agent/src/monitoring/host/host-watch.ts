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
import { type Reading, Readings } from './readings.ts'
import { lowSupplies, readSupplies, type Supply, supplyFindings } from './supplies.ts'

/** Every third check of the monitor, whose timer is not exact. */
const READING_MS = 14_500

export interface HostWatchOptions extends AgentContext {
  readonly https: () => { readonly certificate: string } | null
  readonly history: () => HistorySource
  readonly boundAddresses: () => readonly string[]
  readonly restoreSockets: () => Promise<unknown>
}

/** A peak that only one reading has seen is no problem. */
const ifRepeated = (findings: readonly Finding[]): readonly Finding[] =>
  findings.map(finding => ({ ...finding, afterMs: READING_MS }))

export class HostWatch {
  readonly #readings: Readings
  #low: readonly Supply[] = []
  #dueMs = 0

  constructor(options: HostWatchOptions) {
    const { kernel, runtime, dataDirectory, https, history, boundAddresses, restoreSockets, log } = options
    const directory = new DataDirectoryCheck(dataDirectory)
    const route = new DefaultRouteCheck()
    const clock = new ClockCheck(options)
    const tokens = new TokenCheck()
    const programs = new ProgramCheck(dataDirectory)
    this.#readings = new Readings(
      {
        'the data directory': async () => await directory.findings(kernel.name),
        'the sockets': async () => {
          // A directory that was replaced or emptied may be meant for another agent.
          if ((await directory.findings(kernel.name)).length === 0) await restoreSockets()
          return []
        },
        'the addresses': async () => ifRepeated(addressFindings(kernel.name, await lostAddresses(boundAddresses()))),
        'the default route': () => ifRepeated(route.findings(kernel.name)),
        'what can run out': async () => {
          this.#low = lowSupplies(await readSupplies(dataDirectory), this.#low)
          return ifRepeated(supplyFindings(kernel.name, this.#low))
        },
        'the certificate': () => certificateFindings(kernel.name, https()?.certificate ?? '', runtime.wallClock.now()),
        'the tokens': async () =>
          kernel.control.voters.includes(kernel.self)
            ? await tokens.findings(kernel.control, history(), runtime.wallClock.now())
            : [],
        'the clock': async () => ifRepeated(await clock.findings()),
        'outdated programs': async () => await programs.findings(kernel.name, kernel.control)
      },
      log
    )
  }

  /** The latest readings. This begins the next ones if they are due. */
  readings(): readonly Reading[] {
    if (performance.now() >= this.#dueMs) {
      this.#dueMs = performance.now() + READING_MS
      void this.#readings.refresh()
    }
    return this.#readings.latest()
  }
}
