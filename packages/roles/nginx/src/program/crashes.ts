/**
 * Notices workers that crash. The master replaces them at once, and only its log tells of it. That log is a file of its
 * own, into which no request writes (`nginx/config-text.ts`), so a visitor cannot forge a crash.
 */
import { closeSync, fstatSync, ftruncateSync, openSync, readSync, statSync } from 'node:fs'
import { mappingsOf } from '@hivemind/system'
import { FILES } from '../files.ts'
import type { Crashes } from '../problem-types/program.ts'

/** A single crash costs a few requests, and is over. */
const CRASHES_MIN = 3
const WINDOW_MS = 60_000
/** Workers that crash at their start fill the log quickly, so only its end is read. */
const TAIL_BYTES = 4_096
/** An update is a suspect for this long. */
const RECENT_MS = 24 * 3_600_000

const EXIT = /\[alert\] \d+#\d+: worker process \d+ (exited (?:on signal \d+|with fatal code \d+))/g
const CODE = /^\S+ ..x. \S+ \S+ \d+ +(\/(?:usr|lib|opt).*?)(?: \(deleted\))?$/gm

export class WorkerCrashes {
  #recent: ReadonlyArray<{ readonly atMs: number; readonly how: string }> = []
  /** The last exit after which the master has started no other worker; empty if workers have run since. */
  #fatal = ''
  /** Null unless they are frequent. */
  found: Crashes | null = null

  /** @param hasWorkers - whether any worker takes connections */
  update(master: number | null, hasWorkers: () => boolean, nowMs = Date.now()): void {
    const { text, atMs } = takeLog()
    const added = [...text.matchAll(EXIT)].map(([, how = '']) => ({ atMs, how }))
    this.#recent = [...this.#recent, ...added].filter(one => Math.abs(nowMs - one.atMs) < WINDOW_MS).slice(-CRASHES_MIN)
    this.#fatal = added.findLast(({ how }) => how.includes('fatal'))?.how ?? this.#fatal
    if (this.#fatal !== '' && hasWorkers()) this.#fatal = ''
    const how = this.#fatal || this.#recent.at(-CRASHES_MIN)?.how
    this.found = how === undefined ? null : { how, changed: master === null ? null : lastChangedCode(master, nowMs) }
  }

  /** The crashes of an earlier program say nothing about the next one. */
  forget(): void {
    takeLog()
    this.#recent = []
    this.found = null
  }
}

/** Read the end of the master's log, and empty it. */
function takeLog(): { readonly text: string; readonly atMs: number } {
  if (!statSync(FILES.masterLog, { throwIfNoEntry: false })?.size) return { text: '', atMs: 0 }
  let file: number
  try {
    file = openSync(FILES.masterLog, 'r+')
  } catch {
    return { text: '', atMs: 0 }
  } // On a read-only disk it gets no new lines, and other problems say more.
  try {
    const { size, mtimeMs } = fstatSync(file)
    const bytes = Buffer.alloc(TAIL_BYTES)
    const length = readSync(file, bytes, 0, TAIL_BYTES, Math.max(0, size - TAIL_BYTES))
    ftruncateSync(file)
    return { text: bytes.toString('latin1', 0, length), atMs: mtimeMs }
  } finally {
    closeSync(file)
  }
}

/** The program or library of a process whose file was installed last, if that was recently. dpkg keeps the mtime. */
function lastChangedCode(pid: number, nowMs: number): string | null {
  const [last] = [...mappingsOf(pid).matchAll(CODE)]
    .map(([, path = '']) => ({ path, atMs: statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0 }))
    .sort((one, other) => other.atMs - one.atMs)
  return last !== undefined && nowMs - last.atMs < RECENT_MS ? last.path : null
}
