/**
 * The output log of a process: a file that it writes to directly, so that output continues while no agent runs.
 *
 * The file is limited in size, and the previous one is kept. The process keeps its file open, so the log is copied and
 * emptied instead of renamed; a line that is written in between may be lost.
 */
import { closeSync, copyFileSync, mkdirSync, openSync, readSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'

const BYTES_MAX = 4 * 1024 * 1024
/** The last lines are searched in this much of the end. */
const TAIL_BYTES = 256 * 1024

export const outputLogOf = (home: string): string => join(home, 'output.log')

/** Open the file for a process to append to. */
export function openOutputLog(home: string): number {
  mkdirSync(home, { recursive: true, mode: 0o700 })
  return openSync(outputLogOf(home), 'a', 0o600)
}

/** Rotate the log when it has reached its limit. */
export function rotateOutputLog(home: string): void {
  const path = outputLogOf(home)
  try {
    if (statSync(path).size <= BYTES_MAX) return
    copyFileSync(path, `${path}.1`)
    truncateSync(path)
  } catch {
    /* There is no output, or the disk is full: the next call tries again. */
  }
}

/** The last lines, oldest first. */
export function readOutputLog(home: string, lines: number): readonly string[] {
  const path = outputLogOf(home)
  const now = tailOf(path)
  const all = now.length >= lines ? now : [...tailOf(`${path}.1`), ...now]
  return all.slice(-lines)
}

function tailOf(path: string): readonly string[] {
  let file: number
  try {
    file = openSync(path, 'r')
  } catch {
    return []
  }
  try {
    const bytes = Buffer.alloc(TAIL_BYTES)
    const { size } = statSync(path)
    const from = Math.max(0, size - TAIL_BYTES)
    const length = readSync(file, bytes, 0, TAIL_BYTES, from)
    const lines = bytes.toString('utf8', 0, length).split('\n')
    if (from > 0) lines.shift() // It may be incomplete.
    if (lines.at(-1) === '') lines.pop()
    return lines
  } finally {
    closeSync(file)
  }
}
