/** Cheap forms of the file operations that are repeated every second for each guest. Each still looks at the disk. */
import { existsSync, mkdirSync, readFileSync, statSync } from 'node:fs'
import type * as z from 'zod'

const TEXTS_MAX = 512
/** Changes that follow each other within this time may get the same timestamp. */
const RECENT_MS = 2_000

/** @returns a test of whether a file or a directory's list of entries may have changed, since just before this call */
export function watchPath(path: string): () => boolean {
  const changedAt = (): number | undefined => statSync(path, { throwIfNoEntry: false })?.ctimeMs
  const before = changedAt()
  const isRecent = before !== undefined && Math.abs(Date.now() - before) < RECENT_MS
  return () => isRecent || changedAt() !== before
}

/** Unlike `mkdir`, a lookup takes no lock on the parent. The slash makes it fail for a file. */
export function ensureDirectory(path: string): void {
  if (!existsSync(`${path}/`)) mkdirSync(path, { recursive: true, mode: 0o700 })
}

/**
 * A reader of JSON files that validates each text only once. Its callers share the values, and must not change them.
 * It returns null for a file that is missing or invalid.
 */
export function jsonReader<Value>(schema: z.ZodType<Value>): (path: string) => Readonly<Value> | null {
  const values = new Map<string, Value>()
  return path => {
    try {
      const text = readFileSync(path, 'utf8')
      const value = values.get(text) ?? Object.freeze(schema.parse(JSON.parse(text)))
      if (values.size >= TEXTS_MAX) values.clear()
      values.set(text, value)
      return value
    } catch {
      return null
    }
  }
}
