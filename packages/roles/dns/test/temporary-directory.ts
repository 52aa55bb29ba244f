/** A temporary working directory for a test file, since a role saves its files in the working directory. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Test } from 'tap'

/** Change to a new directory until the test ends. @returns its path and the previous directory */
export function useTemporaryDirectory(t: Pick<Test, 'teardown'>): {
  readonly directory: string
  readonly home: string
} {
  const home = process.cwd()
  const directory = mkdtempSync(join(tmpdir(), 'hm-dns-'))
  process.chdir(directory)
  t.teardown(() => {
    process.chdir(home)
    rmSync(directory, { recursive: true, force: true })
  })
  return { directory, home }
}
