/** When this node was last drained. The log forgets a drain that is undone, so the time of a file remembers it. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFileSync } from '@hivemind/system'

/** The nodes of a cluster are patched one after the other within this time. */
const RECENT_MS = 86_400_000

const fileIn = (directory: string): string => join(directory, 'last-drain')

export function noteDrain(directory: string): void {
  try {
    replaceFileSync(fileIn(directory), '', { durable: false })
  } catch {
    /* A node may be drained because its disk fails. It is then rightly not preferred. */
  }
}

export function wasDrained(directory: string, now: number): boolean {
  try {
    return Math.abs(now - statSync(fileIn(directory)).mtimeMs) < RECENT_MS
  } catch {
    return false
  }
}
