/** The logs of all replicas that this node has or had: finds them, merges their lines, and deletes old ones. */

import { existsSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { CaughtUp, LogLine, LogRequest } from '@hivemind/contracts'
import { logTime, mergeByTime } from '@hivemind/system'
import PQueue from 'p-queue'
import { earliestNow } from '../clock.ts'
import { firstTimeOf, LogReader, type TimedLine, type Window } from './reader.ts'
import { beyondNodeLimits, nodeBytesMax } from './retention.ts'
import { listIfExists, listSegments, type Owner, readOwner, type Segment } from './segments.ts'

export const PRUNE_MS = 10_000
const POLL_MS = 200
/** The time of a file is coarser than that of its lines. */
const FILE_TIME_MS = 2_000

interface Log {
  readonly id: string
  readonly owner: Owner | undefined
  readonly segments: readonly Segment[]
  /** No line of the log is earlier than this time. */
  readonly from: string
  /** Whether its replica is gone, so that it no longer grows. */
  readonly isFormer: boolean
}
type OwnedLog = Log & { readonly owner: Owner }

/** Releases share the replicas of a service that they leave unchanged. The run of a job belongs to one release. */
function isOfRelease(owner: Owner, { number, revisions }: NonNullable<LogRequest['release']>): boolean {
  return owner.job || revisions === undefined ? owner.release === number : revisions.includes(owner.revision)
}

function isSelected(log: Log, { app, appId, services, replica, release }: LogRequest): log is OwnedLog {
  const { owner, isFormer } = log
  if (owner?.application !== app) return false
  const isOfNamesake = isFormer && appId !== undefined && (owner.appId ?? appId) !== appId
  return (
    !isOfNamesake &&
    (services.length === 0 || services.includes(owner.service)) &&
    (replica === undefined || replica === owner.name) &&
    (release === undefined || isOfRelease(owner, release))
  )
}

/** Whether a request needs nothing of a log, now or later. */
function canSkipLog({ isFormer, segments }: Log, { former, since }: LogRequest): boolean {
  const writtenAt = segments.at(-1)?.writtenAt ?? 0
  return isFormer && (!former || (since !== undefined && writtenAt + FILE_TIME_MS < Date.parse(since)))
}

async function* linesOf(log: OwnedLog, reader: LogReader, isLast: boolean): AsyncGenerator<LogLine, void, void> {
  const { service, name: replica, release } = log.owner
  for await (const line of reader.read(log.segments, isLast)) yield { service, replica, release, ...line }
}

export class NodeLogs {
  readonly #directory: () => string
  readonly #queue = new PQueue({ concurrency: 1 })
  /** A cache by the guest's id. A job that runs every minute leaves 10,000 logs, too many to read for each request. */
  #known = new Map<string, Log>()

  /** @param directory - has the guests of this node */
  constructor(directory: () => string) {
    this.#directory = directory
  }

  #pathOf(id = ''): string {
    return join(this.#directory(), 'logs', id)
  }
  #hasGuest(id: string): boolean {
    return existsSync(join(this.#directory(), 'guests', id))
  }

  /** @param id - the id of a guest, as untrusted input */
  ownerOf(id: string): Owner | undefined {
    return /^[\w-]+$/.test(id) ? readOwner(this.#pathOf(id)) : undefined
  }

  async #list(): Promise<readonly Log[]> {
    return await this.#queue.add(async () => {
      const found = new Map<string, Log>()
      // A replica with volumes can move back here.
      const guests = new Set(listIfExists(join(this.#directory(), 'guests')))
      for (const id of listIfExists(this.#pathOf())) {
        const known = this.#known.get(id)
        found.set(id, known?.isFormer === true && !guests.has(id) ? known : await this.#load(id, known))
      }
      this.#known = found
      return [...found.values()]
    })
  }

  async #load(id: string, known: Log | undefined): Promise<Log> {
    const isFormer = !this.#hasGuest(id)
    const segments = listSegments(this.#pathOf(id))
    const owner = known?.owner ?? this.ownerOf(id)
    return { id, isFormer, segments, owner, from: known?.from || (await firstTimeOf(segments)) }
  }

  /** The lines of one replica. @param follow - set to go on until it is aborted, or the replica is gone */
  async *readReplica(id: string, window: Window, follow?: AbortSignal): AsyncGenerator<TimedLine, void, void> {
    const reader = new LogReader(window)
    while (follow?.aborted === false && this.#hasGuest(id)) {
      yield* reader.read(listSegments(this.#pathOf(id)), false)
      await delay(POLL_MS)
    }
    yield* reader.read(listSegments(this.#pathOf(id)), true)
  }

  /** The lines of an application in the order of their time. A request that follows also gets those of new replicas. */
  async *readApplication(request: LogRequest, signal: AbortSignal): AsyncGenerator<LogLine | CaughtUp, void, void> {
    const select = async () => (await this.#list()).filter(log => isSelected(log, request))
    const caughtUpAt = logTime(new Date().toISOString())
    const readers = new Map<string, LogReader>()
    const merge = (logs: readonly OwnedLog[], window: Window) =>
      mergeByTime(
        logs.map(log => {
          const reader = readers.get(log.id) ?? new LogReader(window)
          if (log.isFormer) readers.delete(log.id)
          else readers.set(log.id, reader)
          return { from: log.from, lines: linesOf(log, reader, log.isFormer || !request.follow) }
        })
      )
    let logs = await select()
    yield* merge(
      logs.filter(log => !canSkipLog(log, request)),
      request
    )
    if (request.follow) yield { caughtUpAt }
    while (request.follow && !signal.aborted) {
      await delay(POLL_MS)
      const ended = new Set(logs.filter(({ isFormer }) => isFormer).map(({ id }) => id))
      logs = await select()
      yield* merge(
        logs.filter(({ id, isFormer }) => !isFormer || !ended.has(id)),
        { since: caughtUpAt }
      )
    }
  }

  async prune(now = earliestNow()): Promise<void> {
    const logs = await this.#list()
    if (logs.length === 0) return
    const { blocks, bsize } = statfsSync(this.#pathOf())
    const services = [...Map.groupBy(logs, ({ owner }) => `${owner?.application} ${owner?.service}`).values()].map(
      own => own.flatMap(({ segments }) => segments)
    )
    const deleted = new Set(beyondNodeLimits(services, nodeBytesMax(blocks * bsize), now))
    for (const { id, segments, isFormer } of logs) {
      // The next segment of a replica takes its offset from the newest one.
      const own = (isFormer ? segments : segments.slice(0, -1)).filter(one => deleted.has(one))
      for (const { path } of own) rmSync(path, { force: true })
      if (own.length > 0) this.#known.delete(id)
      if (isFormer && own.length === segments.length && !this.#hasGuest(id))
        rmSync(this.#pathOf(id), { recursive: true, force: true })
    }
  }
}
