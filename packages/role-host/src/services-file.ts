/**
 * The services of this node on disk: one file in the role's directory, replaced as a whole, so that a crash leaves a
 * valid one.
 */

import { readIfAny, replaceFile } from '@hivemind/system'
import { type Service, services } from './service.ts'

const FILE = 'services.json'

/** @throws {Error} when the file exists and is invalid; it is not overwritten */
export async function readServices (): Promise<readonly Service[]> {
  const text = readIfAny(FILE)
  if (text === null) return []
  const read = services.safeParse(JSON.parse(text))
  if (read.success) return read.data
  throw new Error(`${FILE} is invalid: ${read.error.issues[0]?.message ?? 'unknown format'}`)
}

export async function writeServices (all: readonly Service[]): Promise<void> {
  await replaceFile(FILE, `${JSON.stringify(all, null, 2)}\n`)
}
