/**
 * A buyer writes to the shop's database at each stop. Backups must be made, kept for as long as promised, expired and
 * pruned. In the end, the oldest promised one must bring back exactly the writes before it.
 */
import { globSync } from 'node:fs'
import type { BackupEntry } from '@hivemind/contracts'
import { monthOf } from '@hivemind/system'
import { enableBackups } from '../../mixed/site.ts'
import { APP, ROUTE } from '../../mixed/workload.ts'
import { DAY_MS, dayOf, HOUR_MS, type Stop } from '../dates.ts'
import { ask, type Subject, type, visit, type World } from '../world.ts'

const MONTHS_KEPT = 6
/** Only hours and days with a backup count, so with the defaults they would keep more than the months do. */
const RETENTION = ['keepLast=2', 'keepHourly=2', 'keepDaily=3', 'keepWeekly=3', `keepMonthly=${MONTHS_KEPT}`]
/** One whole read then follows each step. The usual cycle would make up for each day with a read of its own. */
const READ_BACK = 'readBackDays=2'
/** A prune waits for half a minute after a backup, which is longer than most stops last. */
const UNPRUNED_MS_MAX = 60 * DAY_MS
/** The kept ones of both repositories, and those that wait for a prune. The run makes twice as many. */
const SNAPSHOTS_MAX = 45

export class Backups implements Subject {
  readonly #world: World
  readonly #stopsMs: number[] = []

  constructor(world: World) {
    this.#world = world
  }

  async setUp(): Promise<void> {
    await enableBackups(this.#world.site)
    await type(
      this.#world,
      ['role update hivemind-backup --accept unprotects:backups', ...RETENTION, READ_BACK].join(' --set ')
    )
  }

  /** The backup of this stop exists by now, so it is the last one without this write. */
  async use({ atMs }: Stop): Promise<void> {
    await this.#query(String(atMs))
    this.#stopsMs.push(atMs)
  }

  async *complaints(): AsyncIterable<string> {
    const { site, now } = this.#world
    const promised = this.#promised()
    for (const name of [APP, 'cluster']) {
      const times = (await ask<readonly BackupEntry[]>(this.#world.site, 'hivemind-backup', 'backup-list', { name }))
        .filter(({ parts }) => parts.some(({ type }) => type !== 'image'))
        .map(({ at }) => at)
      for (const atMs of promised)
        if (!times.some(at => Math.abs(at - atMs) < HOUR_MS)) yield `${name} has no backup of ${dayOf(atMs)}`
      for (const at of times)
        if (monthOf(at) < monthOf(Math.min(...promised))) yield `${name} still has its backup of ${dayOf(at)}`
    }
    const { items } = await site.a.client.call('resource-list', { query: { kind: 'hivemind-backup-repository' } })
    for (const {
      name,
      definition: { prunedAt }
    } of items)
      if (!(now - Number(prunedAt) < UNPRUNED_MS_MAX)) yield `the repository ${name} is not pruned`
    const { length } = globSync('*/*/snapshots/*', { cwd: site.path('repository') })
    if (length === 0 || length > SNAPSHOTS_MAX) yield `the repositories have ${length} snapshots`
  }

  async finish(): Promise<void> {
    const oldestMs = Math.min(...this.#promised())
    await type(this.#world, `app restore ${APP} --yes --at`, new Date(oldestMs + HOUR_MS).toISOString())
    const found = await this.#query('all')
    const expected = this.#stopsMs.filter(atMs => atMs < oldestMs)
    if (found.join() !== expected.join())
      throw new Error(`the backup of ${dayOf(oldestMs)} has the writes of [${found.map(dayOf).join(', ')}]`)
  }

  /** The last stop of each of the last months. */
  #promised(): readonly number[] {
    const months = Map.groupBy([...this.#stopsMs, this.#world.now], monthOf)
    return [...months.values()].slice(-MONTHS_KEPT).map(times => Math.max(...times))
  }

  async #query(query: string): Promise<readonly number[]> {
    const answer = await visit(this.#world.site, ROUTE, `/cgi-bin/orders?${query}`)
    if (!answer.startsWith('200 ')) throw new Error(`the shop answers ${answer.slice(0, 3)}`)
    return (answer.match(/^\d+$/gm) ?? []).map(Number)
  }
}
