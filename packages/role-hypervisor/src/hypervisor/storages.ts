/** The free space of the storages of this node. */
import { statfsSync } from 'node:fs'
import type { HypervisorFact } from '../shared/facts.ts'
import type { Storage } from './guests/services.ts'

export const MIB = 1_048_576

/** @returns those that can be used, and why the others cannot */
export function measureStorages (
  names: readonly string[], open: (name: string) => Storage
): Pick<HypervisorFact, 'storages'> & { readonly failures: ReadonlyMap<string, string> } {
  const storages: HypervisorFact['storages'] = {}
  const failures = new Map<string, string>()
  for (const name of names) {
    try {
      const { path, isShared } = open(name)
      const { bavail, bsize } = statfsSync(path)
      // Rounded, so that not every written block is news.
      storages[name] = { freeMiB: Math.floor((bavail * bsize) / MIB / 256) * 256, shared: isShared }
    } catch (error) { failures.set(name, (error as Error).message) }
  }
  return { storages, failures }
}
