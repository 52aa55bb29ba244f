/** What the driver remembers of a guest besides its disks: a small file that is replaced as a whole. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import type { GuestPlace } from '../driver.ts'

const FILE = 'run.json'

const record = z.object({
  /** Number of the start that the last process was for. */
  run: z.int().default(0),
  /** Number of the start after which the guest shut itself down; 0 for none. */
  ended: z.int().default(0),
  /** Number of the move that the process belongs to; 0 for none. */
  move: z.int().default(0),
  /** Memory that the process has besides that of its definition. */
  paddingKiB: z.int().default(0)
})
export type RunRecord = z.output<typeof record>

export function readRun ({ directory }: Pick<GuestPlace, 'directory'>): RunRecord {
  try {
    return record.parse(JSON.parse(readFileSync(join(directory, FILE), 'utf8')))
  } catch { return record.parse({}) }
}

/** Change what is given. It is on the disk when this returns. */
export function writeRun (place: Pick<GuestPlace, 'directory'>, change: Partial<RunRecord>): void {
  replaceFileSync(join(place.directory, FILE), JSON.stringify({ ...readRun(place), ...change }))
}
