/**
 * The fact with the problems of this node in its data directory, so that a restart of the agent repairs nothing. The
 * file is not flushed: without it, the problems are found again a little later.
 */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFileSync } from '@hivemind/system'

const fileIn = (dataDirectory: string): string => join(dataDirectory, 'problems')

/** @param fact - null for no problems. @throws when the disk is full */
export function saveProblems (dataDirectory: string, fact: Uint8Array | null): void {
  if (fact === null) rmSync(fileIn(dataDirectory), { force: true })
  else replaceFileSync(fileIn(dataDirectory), fact, { durable: false })
}

export function loadProblems (dataDirectory: string): Uint8Array | null {
  try {
    return new Uint8Array(readFileSync(fileIn(dataDirectory)))
  } catch { return null }
}
