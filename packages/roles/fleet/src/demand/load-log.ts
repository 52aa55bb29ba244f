/**
 * Keeps the history of each pool, and what was learned from it, for the next holder of the role: as one resource for
 * each pool and day, which is written every half hour. So a new holder loses at most that much. A day has five-minute
 * means, and at most 12 KB.
 */
import type { ResourceRow } from '@hivemind/role'
import * as z from 'zod'
import type { PoolRow } from '../pool.ts'
import { type FleetContext, type FleetView, LOAD_KIND } from '../view.ts'
import { DemandMeter, learned } from './demand-meter.ts'
import { DAYS_KEPT, dayOf, LoadHistory, loadDay, SLOT_MS } from './load-history.ts'

const SAVE_MS = 6 * SLOT_MS

/** A day as a resource. Its load holds only for `service` (empty for connections), and its capacity only for `size`. */
const storedDay = loadDay.extend({ pool: z.string(), service: z.string(), size: z.string(), learned })
type StoredDay = z.output<typeof storedDay>

interface PoolLoad {
  readonly service: string
  readonly history: LoadHistory
  readonly meter: DemandMeter
  size: string
  savedAt: number
  /** The `capacityVersionOf` the last save. A newly measured or doubted capacity is saved sooner than the load. */
  savedVersion: string
}

const capacityVersionOf = ({ learned: { capacity } }: DemandMeter): string =>
  `${capacity.limit?.at} ${capacity.doubtedAt}`

/** The history of a pool as the log has it, the oldest day first. */
export const storedDays = ({ name, service }: PoolRow, { loadRows }: FleetView): readonly StoredDay[] =>
  loadRows
    .filter(({ definition }) => definition['pool'] === name && definition['service'] === service)
    .flatMap(({ definition }) => storedDay.safeParse(definition).data ?? [])
    .sort((one, other) => one.day - other.day)

export class LoadLog {
  readonly #now: () => number
  /** By the id of the pool. */
  readonly #pools = new Map<string, PoolLoad>()
  /** After a removal has failed, the next one waits until then. */
  #removeAt = 0

  constructor(now: () => number) {
    this.#now = now
  }

  of(pool: PoolRow, view: FleetView): Pick<PoolLoad, 'history' | 'meter'> {
    const known = this.#pools.get(pool.id)
    const load = known?.service === pool.service ? known : this.#restore(pool, view)
    if (load.size !== pool.size) load.meter.forgetCapacity()
    load.size = pool.size
    this.#pools.set(pool.id, load)
    return load
  }

  #restore(pool: PoolRow, view: FleetView): PoolLoad {
    const days = storedDays(pool, view)
    const history = new LoadHistory(days)
    const meter = new DemandMeter(history, days.at(-1)?.learned)
    const size = days.at(-1)?.size ?? pool.size
    return { service: pool.service, history, meter, size, savedAt: this.#now(), savedVersion: capacityVersionOf(meter) }
  }

  /**
   * Save the days that are due. A failure is only logged, because scaling must go on, also while an upgrade forbids the
   * write.
   */
  async save(context: FleetContext): Promise<void> {
    const { view, log } = context
    const now = this.#now()
    for (const [id, load] of this.#pools) {
      const pool = view.pools.find(one => one.id === id)
      if (pool?.service !== load.service) this.#pools.delete(id)
      else if (now - load.savedAt >= (capacityVersionOf(load.meter) === load.savedVersion ? SAVE_MS : SLOT_MS)) {
        await saveDays(pool, load, now, context).catch((error: Error) =>
          log('warn', `the load history of pool ${pool.name} cannot be saved: ${error.message}`)
        )
      }
    }
    if (now >= this.#removeAt) await this.#removeOld(context, now)
  }

  async #removeOld({ view, resources, log }: FleetContext, now: number): Promise<void> {
    const isOver = ({ definition: { pool, service, day } }: ResourceRow): boolean =>
      !view.poolNames.includes(String(pool)) ||
      !(Number(day) > dayOf(now) - DAYS_KEPT) ||
      view.pools.some(one => one.name === pool && one.service !== service)
    for (const row of view.loadRows.filter(isOver)) {
      await resources.remove(row, { reason: 'it is too old, or its pool has changed' }).catch((error: Error) => {
        this.#removeAt = now + SAVE_MS
        log('warn', `${LOAD_KIND}/${row.name} is not removed: ${error.message}`)
      })
    }
  }
}

const MEASURED = { reason: 'the balancers have reported this load' }

async function saveDays(pool: PoolRow, load: PoolLoad, now: number, { resources }: FleetContext): Promise<void> {
  const changed = load.history.days.filter(({ day }) => day >= dayOf(load.savedAt - SLOT_MS))
  load.savedAt = now
  load.savedVersion = capacityVersionOf(load.meter)
  for (const day of changed) {
    const name = `${pool.name}.${day.day}`
    const definition = { ...day, pool: pool.name, service: load.service, size: load.size, learned: load.meter.learned }
    const row = await resources.find(LOAD_KIND, name)
    if (row === null) await resources.create(LOAD_KIND, name, { definition }, MEASURED)
    else await resources.change(row, { definition }, MEASURED)
  }
}
