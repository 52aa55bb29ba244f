/** Says how far a step of a move is, without telling the whole cluster about each block. */
import { setTimeout as delay } from 'node:timers/promises'
import { formatSize } from '@hivemind/system'
import { freeBytesAt } from '../../volumes/file-system.ts'
import { usedBytes } from './preparation.ts'

export type Say = (progress: string) => void

const SAY_MS = 2_000

/** A step that is over sooner says nothing. */
export function seldom (say: Say): Say {
  let lastMs = performance.now()
  return progress => {
    if (performance.now() - lastMs < SAY_MS) return
    lastMs = performance.now()
    say(progress)
  }
}

/**
 * @param point - where a file system of the directory is filled, which takes all its space at once
 * @param bytes - what the directory will have when the copy is complete; 0 if that is unknown
 */
export async function showCopy (
  copy: Promise<void>, directory: string, point: string | undefined, bytes: number, say: Say
): Promise<void> {
  const end = new AbortController()
  const watch = async (): Promise<void> => {
    for (;;) {
      await delay(SAY_MS, undefined, { signal: end.signal })
      const done = Math.max(0, await usedBytes(directory) - (point === undefined ? 0 : freeBytesAt(point)))
      end.signal.throwIfAborted()
      say(`copying its disks: ${formatSize(done)}${bytes === 0 ? '' : ` of ${formatSize(Math.max(done, bytes))}`}`)
    }
  }
  watch().catch(() => {})
  try { await copy } finally { end.abort() }
}
