/** Shuts down the guests of a node whose agent has stopped, with a program of the role `hypervisor`. */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { run } from '@hivemind/system'

/** `problem` is empty for a guest that has shut down. */
export interface StoppedGuest { readonly name: string, readonly problem: string }

/** @returns the guests that ran */
export async function shutDownGuests (dataDir: string): Promise<readonly StoppedGuest[]> {
  const cwd = join(dataDir, 'roles', 'hypervisor')
  if (statSync(cwd, { throwIfNoEntry: false }) === undefined) return []
  const main = fileURLToPath(import.meta.resolve('@hivemind/role-hypervisor/shut-down'))
  const words = [...(main.endsWith('.ts') ? ['--conditions=hivemind-src'] : []), main]
  const { stdout } = await run(process.execPath, words, { cwd })
  return JSON.parse(stdout.slice(stdout.lastIndexOf('\n'))) as readonly StoppedGuest[]
}
