/**
 * Keeps the history of routes: reads what nginx counts anyway, and saves each slot as a file in the role's directory.
 * So it needs no quorum, and puts nothing into the log.
 */
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { HISTORY_SLOT_MS } from '@hivemind/contracts'
import { replaceFileSync } from '@hivemind/system'
import { countsSince, NO_COUNTS, readCounts, type Statistics } from '../control/statistics.ts'
import { FILES } from '../files.ts'
import { DAY, HOUR, type Resolution, type RouteSlot, type Slot, Slots, slot } from './history-slots.ts'

/** nginx is read at most this often, however many people watch the charts. */
const READ_MS_MIN = 1_000

/** The baseline of a route by its name; null for none. */
export type Baselines = (route: string) => number | null

interface Reading {
  readonly atMs: number
  readonly pid: string
  readonly routes: Statistics['routes']
}

/** Slots that are saved in a folder, each in a file of its own. */
class SavedSlots {
  readonly #folder: string
  readonly #resolution: Resolution
  readonly #unsaved = new Map<number, Slot | null>()
  #slots: Slots | undefined

  constructor(folder: string, resolution: Resolution) {
    this.#folder = folder
    this.#resolution = resolution
  }

  get slots(): Slots {
    this.#slots ??= new Slots(readSaved(this.#folder), this.#resolution)
    return this.#slots
  }

  add(routes: readonly RouteSlot[], seconds: number): void {
    const { changed, gone } = this.slots.add(routes, seconds, Date.now())
    // An idle balancer should not write a file every ten seconds.
    if (this.#resolution === DAY || changed.routes.length > 0) this.#unsaved.set(changed.number, changed)
    for (const number of gone) this.#unsaved.set(number, null)
  }

  save(): void {
    const unsaved = [...this.#unsaved].map(([number, one]) => [fileOf(this.#folder, number), one] as const)
    this.#unsaved.clear()
    for (const [file] of unsaved.filter(([, one]) => one === null)) rmSync(file, { force: true })
    for (const [file, one] of unsaved.filter(([, one]) => one !== null)) {
      mkdirSync(this.#folder, { recursive: true, mode: 0o700 })
      replaceFileSync(file, JSON.stringify(one), { durable: false })
    }
  }
}

const fileOf = (folder: string, number: number): string => join(folder, `${number}.json`)

export class RouteHistory {
  readonly #day = new SavedSlots(FILES.history, DAY)
  readonly #hour = new SavedSlots(FILES.recentHistory, HOUR)
  #last: Reading | null = null
  #updating: Promise<void> | null = null

  /** The last day, in slots of five minutes. */
  get slots(): Slots {
    return this.#day.slots
  }

  /** The last hour, in slots of ten seconds. */
  get recentSlots(): Slots {
    return this.#hour.slots
  }

  /** Take the first reading as soon as nginx runs. */
  async begin(): Promise<void> {
    this.#last ??= await read()
  }

  /** Add the requests since the last reading. */
  async update(baselineOf: Baselines): Promise<void> {
    if (performance.now() - (this.#last?.atMs ?? -Infinity) < READ_MS_MIN) return
    this.#updating ??= this.#add(baselineOf).finally(() => {
      this.#updating = null
    })
    await this.#updating
  }

  async #add(baselineOf: Baselines): Promise<void> {
    const now = await read()
    if (now === null) return
    const last = this.#last
    this.#last = now
    // After a long gap, nobody knows to which slot the requests belong.
    if (last === null || now.atMs - last.atMs > HISTORY_SLOT_MS) return
    const before = new Map(last.pid === now.pid ? Object.entries(last.routes) : [])
    const routes = Object.entries(now.routes)
      .map(([route, counts]) => ({ route, ...countsSince(before.get(route) ?? NO_COUNTS, counts) }))
      .filter(({ requests, limited }) => requests + limited > 0)
      .map(one => ({ ...one, baselineMs: baselineOf(one.route) }))
    for (const saved of [this.#day, this.#hour]) saved.add(routes, (now.atMs - last.atMs) / 1_000)
  }

  /** @throws when the disk is full; the history goes on in memory */
  save(): void {
    try {
      this.#day.save()
    } finally {
      this.#hour.save()
    }
  }
}

/**
 * Read the counters together with the pid, because a restarted nginx counts from 0.
 *
 * @returns null while nginx is down
 */
async function read(): Promise<Reading | null> {
  try {
    const { routes } = await readCounts()
    return { atMs: performance.now(), pid: readFileSync(FILES.pid, 'utf8'), routes }
  } catch {
    return null
  }
}

/** Read the saved slots, and remove damaged files, such as one that a power cut left empty. */
function readSaved(folder: string): readonly Slot[] {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  return readdirSync(folder)
    .map(name => join(folder, name))
    .flatMap(path => {
      try {
        const saved = slot.parse(JSON.parse(readFileSync(path, 'utf8')))
        if (fileOf(folder, saved.number) === path) return [saved]
      } catch {
        /* It is removed. */
      }
      rmSync(path, { force: true, recursive: true })
      return []
    })
}
