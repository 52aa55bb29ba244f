/** How long each test file takes beside others on two cores. `--record` renews the figures. Reads and writes them. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** Seconds by file. */
export type Durations = Readonly<Record<string, number>>

const FILE = join(import.meta.dirname, 'durations.json')
/** The names in that file lack it. */
const SUFFIX = '.test.ts'

export function readDurations(): Durations {
  const stored = JSON.parse(readFileSync(FILE, 'utf8')) as Durations
  return Object.fromEntries(Object.entries(stored).map(([name, seconds]) => [name + SUFFIX, seconds]))
}

/** @param all - the test files that exist; those that have not run keep their figure */
export function recordDurations(all: readonly string[], measured: Durations): void {
  const known = { ...readDurations(), ...measured }
  const stored = Object.fromEntries(all.map(file => [file.slice(0, -SUFFIX.length), known[file]]))
  writeFileSync(FILE, `${JSON.stringify(stored, null, 2)}\n`)
}
