/** Applies files such as .gitignore to a directory, by the rules of git. */
import { type EventEmitter, once } from 'node:events'
import { posix } from 'node:path'
// @ts-expect-error: it has no types
import ignoreWalk from 'ignore-walk'

/** The methods that the library offers to subclasses. */
declare class LibraryWalker extends EventEmitter {
  constructor(options: object)
  start(): this
  walkerOpt(entry: string, options: object): object
  walker(entry: string, options: object, then: () => void): void
  onReadIgnoreFile(file: string, text: string, then: () => void): void
  filterEntry(entry: string, isFolder?: boolean): boolean
}

/** After any line with `!`, the library would enter ignored folders and take their files. Git never enters them. */
class GitWalker extends (ignoreWalk.Walker as typeof LibraryWalker) {
  override walker(entry: string, options: object, then: () => void): void {
    new GitWalker(this.walkerOpt(entry, options)).on('done', then).start()
  }

  /** A pattern such as `data/` applies at any depth. */
  override onReadIgnoreFile(file: string, text: string, then: () => void): void {
    super.onReadIgnoreFile(file, text.replace(/^(!?)([^#!/\r\n][^/\r\n]*\/)(?=[ \t]*$)/gm, '$1**/$2'), then)
  }

  override filterEntry(entry: string, isFolder = false): boolean {
    return super.filterEntry(isFolder ? `${entry}/` : entry)
  }
}

/** The files below a directory that these lists of patterns do not exclude. A later list overrides an earlier one. */
export async function notIgnored(path: string, ignoreFiles: readonly string[]): Promise<ReadonlySet<string>> {
  const [files] = (await once(new GitWalker({ path, ignoreFiles }).start(), 'done')) as [string[]]
  return new Set(files.map(file => posix.normalize(file)))
}
