/** Finds and damages the objects in which a restic repository in a folder keeps its data. */
import { chmodSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The largest first. */
export const packsOf = (repository: string): string[] =>
  globSync(join(repository, 'data/*/*')).sort((one, other) => statSync(other).size - statSync(one).size)

/** @param at - by default the middle */
export function flipByte(file: string, at = statSync(file).size >> 1): void {
  const bytes = readFileSync(file)
  bytes.writeUInt8(bytes.readUInt8(at) ^ 0xff, at)
  chmodSync(file, 0o600)
  writeFileSync(file, bytes)
}
