/** Which files belong to a project. That of a stranger must not have the user's keys copied into a cluster. */
import { existsSync, realpathSync } from 'node:fs'
import { dirname, join, relative } from 'node:path'

const contains = (folder: string, path: string): boolean => !/^\.\.(\/|$)/.test(relative(folder, path))

/** Only the native function treats `LINK/..` as the kernel does. @returns undefined for a missing file, or a pipe */
function realPathOf (path: string): string | undefined {
  try { return realpathSync.native(path) } catch { return undefined }
}

/** Its Git repository, or else the folder itself. Some people keep their whole home folder in Git. */
function rootOf (directory: string, home: string | undefined): string {
  for (let folder = directory; folder !== dirname(folder); folder = dirname(folder)) {
    if (home !== undefined && contains(folder, home)) break
    if (existsSync(join(folder, '.git'))) return folder
  }
  return directory
}

export class Boundary {
  readonly #roots: readonly string[]

  /**
   * @param directory - that of the project
   * @param named - files that the user has named
   */
  constructor (directory: string, named: readonly string[], home: string | undefined) {
    const realHome = home ? realPathOf(home) : undefined
    this.#roots = [
      rootOf(realPathOf(directory) ?? directory, realHome),
      ...named.flatMap(path => realPathOf(path) ?? [])
    ]
  }

  /** @returns where it leads, with links followed, if that is not in the project */
  outside (path: string): string | undefined {
    const real = realPathOf(path)
    return real === undefined || this.#roots.some(root => contains(root, real)) ? undefined : real
  }
}
