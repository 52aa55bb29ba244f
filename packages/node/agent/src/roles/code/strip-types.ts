/**
 * Has the TypeScript of an unpacked role stripped of its types, so that the role's processes need less memory
 * (role/src/stripped-code.ts). A child process does the work, because the stripper would stay in the agent's memory.
 */
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { TYPESCRIPT_MODULE } from '@hivemind/role/stripped-code'
import { setChildPriority, spawnChild } from '../../processes/spawn.ts'

/** The role waits for its copies, and after this time it starts without them. */
const STRIP_MS = 10_000

/**
 * The copies only save memory. If they cannot all be written, as on a full disk, none is kept and the role still runs.
 *
 * @param files - the paths of all regular files below the directory
 * @param folder - where the copies go; it must not exist
 * @returns whether there are copies
 */
export async function stripTypes(directory: string, files: readonly string[], folder: string): Promise<boolean> {
  // Node refuses to run TypeScript in node_modules.
  const sources = files.filter(
    file => TYPESCRIPT_MODULE.test(file) && !relative(directory, file).split(sep).includes('node_modules')
  )
  if (sources.length === 0) return false
  const hasSucceeded = await runStripper(folder, sources).catch(() => false)
  if (!hasSucceeded) await rm(folder, { recursive: true, force: true })
  return hasSucceeded
}

/** @returns whether it has succeeded */
async function runStripper(folder: string, sources: readonly string[]): Promise<boolean> {
  const program = fileURLToPath(import.meta.resolve('@hivemind/role/strip'))
  const child = spawnChild(process.execPath, ['--disable-sigusr1', program, folder], {
    env: {},
    stdio: ['pipe', 'ignore', 'ignore'],
    timeout: STRIP_MS,
    killSignal: 'SIGKILL'
  })
  setChildPriority(child.pid, 'normal')
  child.stdin?.on('error', () => {}).end(JSON.stringify(sources))
  const [code] = (await once(child, 'exit')) as [number | null]
  return code === 0
}
