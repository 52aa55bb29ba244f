/**
 * Notices a copy that has mixed two databases. A database would apply the old log to the new files, and so corrupt
 * them without an error. Source: https://sqlite.org/howtocorrupt.html, section 1.4.
 */
import { basename, dirname } from 'node:path'
import { type FileTree, statusOf } from './file-tree.ts'

const SQLITE_LOGS = ['-wal', '-journal']
/** Files that mark the data folder of PostgreSQL, MySQL or MariaDB, MongoDB, and LevelDB or RocksDB. */
const FOLDER_MARKS = ['PG_VERSION', 'ibdata1', 'WiredTiger', 'CURRENT']
const NAME_BYTES_MAX = 255

export class ReplacedDatabases {
  readonly #tree: FileTree
  /** The logs beside replaced files. */
  readonly #logs = new Set<string>()
  readonly #folders = new Set<string>()
  /** Logs that have come with the copy. */
  readonly #copied = new Set<string>()

  constructor(tree: FileTree) {
    this.#tree = tree
  }

  /** Call this for each file of the archive. */
  notice(path: string, isReplacement: boolean): void {
    if (SQLITE_LOGS.some(suffix => path.endsWith(suffix))) this.#copied.add(path)
    if (!isReplacement) return
    if (FOLDER_MARKS.includes(basename(path))) this.#folders.add(dirname(path))
    for (const log of SQLITE_LOGS.map(suffix => path + suffix)) if (this.#hasContent(log)) this.#logs.add(log)
  }

  #hasContent(path: string): boolean {
    return Buffer.byteLength(basename(path)) <= NAME_BYTES_MAX && (statusOf(this.#tree, path)?.size ?? 0) > 0
  }

  #isInDatabase(path: string): boolean {
    const folder = dirname(path)
    return folder !== path && (this.#folders.has(folder) || this.#isInDatabase(folder))
  }

  /**
   * @param leftovers - what the destination has and the archive lacks
   * @throws if a replaced database still has files of the old one
   */
  expectUnmixed(leftovers: readonly string[]): void {
    const inFolders = leftovers.filter(path => this.#isInDatabase(path))
    const [stale] = [...this.#logs.difference(this.#copied), ...inFolders]
    if (stale === undefined) return
    throw new Error(
      `a database was replaced, but ${stale} is left from the old one, and could corrupt it. ` +
        'Copy the whole folder with --archive --delete, or into an empty folder'
    )
  }
}
