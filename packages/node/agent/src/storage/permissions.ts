/** File permissions in the data directory. Its own mode may let others in, as with `StateDirectory=` of systemd. */
import { chmodSync, lstatSync, readdirSync, type Stats } from 'node:fs'
import { join } from 'node:path'

/** Directories that the accounts of roles and processes enter to reach their own. */
export const SHARED_DIRECTORIES: readonly string[] = ['role-code', 'roles', 'processes']

/**
 * Close everything in the data directory to other accounts: LevelDB and Node create directories for everybody. Our own
 * files have mode 0600, so a right of the group was given on purpose, for example to read `agent.log`.
 */
export function closeToOthers(dataDirectory: string): void {
  for (const name of readdirSync(dataDirectory)) {
    const path = join(dataDirectory, name)
    try {
      const found = lstatSync(path)
      const mode = found.mode & 0o777
      const closed = mode & rightsLeft(name, found)
      if (closed !== mode && !found.isSymbolicLink()) chmodSync(path, closed)
    } catch {
      /* It is gone, or belongs to another account. */
    }
  }
}

const rightsLeft = (name: string, found: Stats): number =>
  !found.isDirectory() ? 0o770 : SHARED_DIRECTORIES.includes(name) ? 0o711 : 0o700
