/**
 * Protection against a corrupt store that crashes every process that opens it. leveldb does not verify its table
 * blocks, and one flipped bit in two hundred makes it abort by an assertion.
 *
 * A marker file exists during the first seconds after the store is opened. If a start finds one, the previous process
 * did not survive them, and another process reads the store first. If that one crashes, the store is not opened.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, rm, rmSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

/** A process that runs for so long has read everything that a start reads. */
const START_MS = 2_000

const markerPath = (directory: string): string => `${directory}.opening`

/** Create the marker. @returns a function that removes it: call it when the store is closed or cannot be opened */
export function markOpening(directory: string): () => void {
  const marker = markerPath(directory)
  writeFileSync(marker, `${process.pid}\n`)
  const removeMarker = (): void => {
    clearTimeout(timer)
    rmSync(marker, { force: true })
  }
  // In the thread pool: a running agent must not wait for its disk.
  const timer = setTimeout(() => rm(marker, { force: true }, () => {}), START_MS).unref()
  return removeMarker
}

/**
 * Check whether reading the store crashes a process, if the last process that opened it did not survive its start.
 *
 * @returns the reason not to open it, or null. Ordinary errors are not checked: the caller will catch them
 */
export async function crashOnRead(directory: string): Promise<string | null> {
  if (!existsSync(markerPath(directory)) || !existsSync(directory)) return null
  const conditions = process.execArgv.filter(argument => argument.startsWith('--conditions'))
  const reader = fileURLToPath(import.meta.resolve('@hivemind/db/reader'))
  const child = spawn(process.execPath, [...conditions, reader, directory], { stdio: 'ignore' })
  const [, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null]
  return signal === 'SIGABRT' || signal === 'SIGSEGV' ? `reading it crashes the process with ${signal}` : null
}
