/** Finds the holes of sparse files, so that they cost neither time nor space when a disk is copied. */

import { stat } from 'node:fs/promises'
import { run } from '@hivemind/system'
import * as z from 'zod'

/** A part of a file that has data: its first byte, and the one behind it. */
export type DataRange = readonly [start: number, end: number]

const extents = z.array(z.object({ start: z.int().min(0), length: z.int().min(1), data: z.boolean() }))

/** Smaller holes are read: a request for each small range would take longer. */
const ALIGN = 1_048_576

/** @returns everything that is not zero, and perhaps some that is */
export async function dataRanges(path: string): Promise<readonly DataRange[]> {
  const { size } = await stat(path)
  if (size === 0) return []
  const whole: readonly DataRange[] = [[0, size]]
  if (size <= ALIGN) return whole
  // Even a file with all its blocks is mapped, because those of a volume are reserved and mostly unwritten.
  try {
    const { stdout } = await run('qemu-img', ['map', '--force-share', '--format=raw', '--output=json', path])
    return alignRanges(extents.parse(JSON.parse(stdout)), size)
  } catch {
    return whole
  } // Without qemu-img zeros are sent, but still not written.
}

function alignRanges(found: z.output<typeof extents>, size: number): readonly DataRange[] {
  const ranges: Array<[number, number]> = []
  for (const { start, length, data } of found) {
    if (!data) continue
    const first = Math.floor(start / ALIGN) * ALIGN
    const end = Math.min(Math.ceil((start + length) / ALIGN) * ALIGN, size)
    const last = ranges.at(-1)
    if (last !== undefined && first <= last[1]) last[1] = end
    else if (first < end) ranges.push([first, end])
  }
  return ranges
}
