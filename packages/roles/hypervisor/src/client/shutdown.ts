/**
 * `hivemind agent stop --guests`. The role has stopped with its agent, so a program of this package shuts the guests
 * down.
 */
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { StoppedGuest } from '@hivemind/command/clients'
import { run } from '@hivemind/system'

/** @returns the guests that ran */
export async function shutDownGuests(dataDir: string): Promise<readonly StoppedGuest[]> {
  const cwd = join(dataDir, 'roles', 'hypervisor')
  if (statSync(cwd, { throwIfNoEntry: false }) === undefined) return []
  const main = fileURLToPath(import.meta.resolve('@hivemind/role-hypervisor/shut-down'))
  const words = [...(main.endsWith('.ts') ? ['--conditions=hivemind-src'] : []), main]
  const { stdout } = await run(process.execPath, words, { cwd })
  return JSON.parse(stdout.slice(stdout.lastIndexOf('\n'))) as readonly StoppedGuest[]
}
