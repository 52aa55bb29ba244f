/**
 * Freezes the file systems of volumes, so that their files can be copied: writes wait, and reads go on.
 *
 * Nothing may stay frozen. A process of its own freezes each, and thaws it when this one ends or the time is over. If
 * that is killed too, a mark beside the file lets the next look at the volume thaw it.
 */
import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { type ProgramError, run } from '@hivemind/system'
import { type Holder, startHolder } from '../os/holder.ts'
import { deviceOf, mountAt, mountPointOf, unmountAt } from './file-system.ts'
import { withFileLock, withFileLocks } from '../os/file-lock.ts'

/**
 * Its directory keeps the file system mounted. It exits with 0 only if that was frozen until its input has ended.
 *
 * A container that stops may have unmounted it a moment before, and fsfreeze would then take the disk of the node.
 */
const FREEZER = `cd "$1" || exit
[ "$(stat -c %d .)" = "$3" ] || { echo "it is no longer mounted at $1" >&2; exit 1; }
fsfreeze --freeze . || exit
echo frozen
timeout --foreground --signal=KILL "$2" cat
held=$?
fsfreeze --unfreeze . && exit $held`

const markOf = (file: string): string => `${file}.frozen`

/** @property device - the number that stat(2) gives for its files */
interface Mount { readonly point: string, readonly device: number }

function freeze ({ point, device }: Mount, seconds: number, thawed: AbortController): Holder {
  const freezer = startHolder(FREEZER, [point, String(seconds), String(device)], 'a volume cannot be frozen')
  void freezer.ended.then(() => thawed.abort())
  return freezer
}

/**
 * @param work - its signal says that the time is over
 * @throws when they did not stay frozen until it was done
 */
export async function whileFrozen (
  files: readonly string[], seconds: number, work: (signal: AbortSignal) => Promise<void>
): Promise<void> {
  await withFileLocks([...new Set(files)].sort(), async () => {
    const mounts = mountsInUse(files)
    // Writes would wait for that too.
    for (const { point } of mounts.values()) await run('sync', ['--file-system', point])
    for (const file of mounts.keys()) writeFileSync(markOf(file), '')
    const thawed = new AbortController()
    const freezers = [...mounts.values()].map(mount => freeze(mount, seconds, thawed))
    // No container can mount the others, which must not last longer.
    const timer = setTimeout(() => thawed.abort(), seconds * 1_000)
    let [held, isDone]: [readonly boolean[], boolean] = [[], false]
    try {
      await Promise.all(freezers.map(async ({ ready }) => await ready))
      await work(thawed.signal)
      isDone = true
    } catch (error) {
      if ((error as Error).name !== 'AbortError' || !thawed.signal.aborted) throw error
    } finally {
      clearTimeout(timer)
      held = await Promise.all(freezers.map(async ({ release }) => await release()))
      for (const [index, file] of [...mounts.keys()].entries()) if (held[index] === true) rmSync(markOf(file))
    }
    if (!isDone || !held.every(Boolean))
      throw new Error(`it takes longer than the ${seconds} s for which writes may wait`)
  })
}

/** By file. */
function mountsInUse (files: readonly string[]): ReadonlyMap<string, Mount> {
  return new Map(files.flatMap(file => {
    const [device, point] = [deviceOf(file), mountPointOf(file)]
    if (device === null) return []
    if (point === undefined) throw new Error('a container has just stopped, and its volume is still in use')
    return [[file, { point, device: statSync(device).rdev }]]
  }))
}

/** @param spare - where it can be mounted: a frozen file system outlives its last mount */
export async function thawLeftOver (file: string, spare: string): Promise<void> {
  if (!existsSync(markOf(file))) return
  await withFileLock(file, async () => {
    if (!existsSync(markOf(file))) return
    if (deviceOf(file) !== null) {
      await mountAt(file, spare)
      // EINVAL: it is not frozen.
      await run('fsfreeze', ['--unfreeze', spare], { env: { ...process.env, LC_ALL: 'C' } })
        .catch((error: ProgramError) => { if (!/Invalid argument/.test(error.stderr)) throw error })
        .finally(async () => await unmountAt(spare))
    }
    rmSync(markOf(file))
  })
}
