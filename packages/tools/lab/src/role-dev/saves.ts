/**
 * Notices the saves in the directory of a role. It watches folders and not files, because many editors save by renaming
 * a new file over the old one. Node's recursive watch would take a watch for each file, also in `node_modules`.
 */
import { type FSWatcher, readdirSync, watch } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'

/** One save is several events, which come within this time. A slower one only causes another reload. */
const SAVE_MS = 15
/** Hidden files, dependencies, logs, and the temporary files of Vim, Emacs, JetBrains, sed and others. */
const IGNORED = /^[.#]|^(node_modules|4913|sed\w{6})$|(~|\.log|\.sw[px]|\.tmp(\..*)?|\.bak|\.crswap|___jb_\w+___)$/

export class Saves {
  readonly #root: string
  readonly #files = new Set<string>()
  #watchers: readonly FSWatcher[] = []
  #timer: NodeJS.Timeout | undefined
  #wake = (): void => {}

  /** @throws when the system has no watches left */
  constructor(root: string) {
    this.#root = root
    this.#watchAll()
  }

  /** Wait for a save, or take those since the last call. @returns the paths below the directory; none after `stop` */
  async next(stop: AbortSignal): Promise<readonly string[]> {
    const wake = (): void => this.#wake()
    stop.addEventListener('abort', wake)
    while (!stop.aborted && (this.#files.size === 0 || this.#timer !== undefined))
      await new Promise<void>(resolve => {
        this.#wake = resolve
      })
    stop.removeEventListener('abort', wake)
    if (stop.aborted) return []
    this.#watchAll()
    const files = [...this.#files]
    this.#files.clear()
    return files
  }

  close(): void {
    clearTimeout(this.#timer)
    for (const watcher of this.#watchers) watcher.close()
  }

  /**
   * Folders come and go, and a checkout may replace the directory itself. The old watches end last, to leave no gap.
   */
  #watchAll(): void {
    const root = this.#root
    const watchers = watchFolder(dirname(root), name => {
      if (name === basename(root)) this.#note(root)
    })
    const folders = [root]
    for (const folder of folders) {
      watchers.push(
        ...watchFolder(folder, name => {
          if (!IGNORED.test(name)) this.#note(join(folder, name))
        })
      )
      folders.push(
        ...unlessGone(() => readdirSync(folder, { withFileTypes: true }))
          .filter(entry => entry.isDirectory() && !IGNORED.test(entry.name))
          .map(({ name }) => join(folder, name))
      )
    }
    for (const watcher of this.#watchers) watcher.close()
    this.#watchers = watchers
  }

  #note(path: string): void {
    this.#files.add(relative(this.#root, path) || '.')
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined
      this.#wake()
    }, SAVE_MS)
  }
}

const watchFolder = (folder: string, changed: (name: string) => void): FSWatcher[] =>
  unlessGone(() => [watch(folder, (_event, name) => changed(name ?? '')).on('error', () => {})])

/** A folder may vanish at any time, or belong to somebody else. */
function unlessGone<Item>(list: () => Item[]): Item[] {
  try {
    return list()
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return []
    throw error
  }
}

const CODE = /\.[cm]?[jt]s$/
/** A file that changes so soon after a reload, and so often in a row, is written by the role or by its output. */
const ECHO = { ms: 2_000, times: 3 } as const

/**
 * Ends the loop of a role that writes into its own directory, and so would be reloaded for ever. A file counts again
 * when it changes after a pause, because an editor that saves while somebody types looks like such a loop.
 */
export class EchoFilter {
  readonly #files = new Map<string, { readonly echoes: number; readonly changedMs: number }>()
  readonly #ignoring: (file: string) => void

  /** @param ignoring - called when a file stops counting */
  constructor(ignoring: (file: string) => void) {
    this.#ignoring = ignoring
  }

  /** @returns the files that are worth a reload */
  filter(files: readonly string[], nowMs: number, reloadedMs: number): readonly string[] {
    return files.filter(file => {
      const before = this.#files.get(file) ?? { echoes: 0, changedMs: reloadedMs }
      const isEcho = !CODE.test(file) && nowMs - Math.max(reloadedMs, before.changedMs) <= ECHO.ms
      const echoes = isEcho ? before.echoes + 1 : 0
      this.#files.set(file, { echoes, changedMs: nowMs })
      if (echoes === ECHO.times) this.#ignoring(file)
      return echoes < ECHO.times
    })
  }
}
