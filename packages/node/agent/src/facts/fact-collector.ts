/**
 * Collects facts about this node shortly after the start and then every minute, and publishes them on its feed.
 *
 * The feed sends only what changed. A disk that hangs delays one collection and nothing else.
 */
import type { Fact, FactKey } from '@hivemind/api'
import type { Publication } from '@hivemind/feed'
import type { Logger } from '../os/logging.ts'
import { VERSION } from '../version.ts'
import { cpuFact, disksFact, filesystemsFact, hostFact, interfacesFact, memoryFact, osFact } from './machine.ts'
import { type SystemReader, systemAt } from './system-reader.ts'

/** A new disk is noticed within this time. */
const INTERVAL_MS = 60_000
/** A starting agent does more urgent work first, such as joining. */
const FIRST_MS = 500

interface FactCollectorOptions {
  readonly log: Pick<Logger, 'warn'>
  readonly publish: (facts: readonly Publication[]) => void
  /** The system to read; by default this one. */
  readonly system?: () => SystemReader
  readonly intervalMs?: number
}

export class FactCollector {
  readonly #options: FactCollectorOptions
  #timer: NodeJS.Timeout | null = null
  #stopped = false
  readonly #agent: Fact<'agent'> = {
    version: VERSION,
    nodeVersion: process.versions.node,
    startedAt: new Date().toISOString()
  }

  constructor(options: FactCollectorOptions) {
    this.#options = options
  }

  start(): void {
    this.#scheduleIn(FIRST_MS)
  }

  stop(): void {
    this.#stopped = true
    if (this.#timer !== null) clearTimeout(this.#timer)
  }

  async #collect(): Promise<void> {
    const { log, publish, system = systemAt } = this.#options
    try {
      const facts = await collectFacts(system(), this.#agent)
      if (!this.#stopped) publish(publicationsOf(facts))
    } catch (error) {
      log.warn({ error: String(error) }, 'cannot collect facts about this node; trying again later')
    }
    if (!this.#stopped) this.#scheduleIn(INTERVAL_MS)
  }

  #scheduleIn(ms: number): void {
    const { intervalMs = INTERVAL_MS } = this.#options
    this.#timer = setTimeout(() => void this.#collect(), Math.min(ms, intervalMs)).unref()
  }
}

type Facts = { readonly [Key in FactKey]: Fact<Key> }

/**
 * The facts are read one after the other, so that reading never takes more than one thread from the writer of the log.
 */
export async function collectFacts(system: SystemReader, agent: Fact<'agent'>): Promise<Facts> {
  return {
    host: await hostFact(system),
    os: await osFact(system),
    cpu: cpuFact(system),
    memory: await memoryFact(system),
    disks: await disksFact(system),
    filesystems: await filesystemsFact(system),
    interfaces: interfacesFact(system),
    agent
  }
}

/** Facts as JSON. The fields are always in the same order, so equal facts have equal bytes. */
export const publicationsOf = (facts: Facts): readonly Publication[] =>
  Object.entries(facts).map(([key, value]) => ({ key, value: new Uint8Array(Buffer.from(JSON.stringify(value))) }))
