/** A temporary directory with a path short enough for Unix sockets, outside this checkout and its packages. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

export function directory(t: { readonly teardown: (remove: () => void) => unknown }): string {
  const path = realpathSync(mkdtempSync(join(tmpdir(), 'hive-')))
  t.teardown(() => {
    rmSync(path, { recursive: true, force: true })
  })
  return path
}
