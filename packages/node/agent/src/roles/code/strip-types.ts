/**
 * Has the TypeScript of an unpacked role stripped of its types, so that the role's processes need less memory
 * (role/src/stripped-code.ts). A child process does the work, because the stripper would stay in the agent's memory.
 */
import { once } from 'node:events'
import { rm } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { STRIPPED_FOLDER, TYPESCRIPT_MODULE } from '@hivemind/role/stripped-code'
import { setChildPriority, spawnChild } from '../../processes/spawn.ts'

/** The role waits for its copies, and after this time it starts without them. */
const STRIP_MS = 10_000

/**
 * The copies only save memory. If they cannot all be written, as on a full disk, none is kept and the role still runs.
 *
 * @param files - the paths of all regular files below the directory
 */
export async function stripTypes(directory: string, files: readonly string[]): Promise<void> {
  const removeCopies = async (): Promise<void> =>
    await rm(join(directory, STRIPPED_FOLDER), { recursive: true, force: true })
  await removeCopies() // The archive may have been made from a directory that a node had unpacked.
  // Node refuses to run TypeScript in node_modules.
  const sources = files.filter(
    file => TYPESCRIPT_MODULE.test(file) && !relative(directory, file).split(sep).includes('node_modules')
  )
  if (sources.length > 0 && !(await runStripper(directory, sources).catch(() => false))) await removeCopies()
}

/** @returns whether it has succeeded */
async function runStripper(directory: string, sources: readonly string[]): Promise<boolean> {
  const program = fileURLToPath(import.meta.resolve('@hivemind/role/strip'))
  const child = spawnChild(process.execPath, ['--disable-sigusr1', program, directory], {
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
