/**
 * Freezes the file systems of volumes, so that their files can be copied: writes wait, and reads continue.
 *
 * No file system may stay frozen. So a separate shell freezes each one, and thaws it when this process ends or the time
 * is over. If the shell is killed too, a mark beside the file makes the next status check thaw it.
 */
import { existsSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { type ProgramError, run } from '@hivemind/system'
import { withFileLock, withFileLocks } from '../os/file-lock.ts'
import { type Holder, startHolder } from '../os/holder.ts'
import { mountAt } from './file-system.ts'
import { deviceOf, mountPointOf, unmountAt } from './mounts.ts'

/**
 * The script's working directory keeps the file system mounted. It exits with 0 only if the file system stayed frozen
 * until its input ended.
 *
 * It checks the device first. A stopping container may just have unmounted the volume, and fsfreeze would then freeze
 * the disk of the node.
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
interface Mount {
  readonly point: string
  readonly device: number
}

function freeze({ point, device }: Mount, seconds: number, thawed: AbortController): Holder {
  const freezer = startHolder(FREEZER, [point, String(seconds), String(device)], 'a volume cannot be frozen')
  void freezer.ended.then(() => thawed.abort())
  return freezer
}

/**
 * @param work - its signal says that the time is over
 * @throws when the file systems did not stay frozen until the work was done
 */
export async function whileFrozen(
  files: readonly string[],
  seconds: number,
  work: (signal: AbortSignal) => Promise<void>
): Promise<void> {
  await withFileLocks([...new Set(files)].sort(), async () => {
    const mounts = mountsInUse(files)
    // Sync first, because writes would otherwise wait while the freeze does it.
    for (const { point } of mounts.values()) await run('sync', ['--file-system', point])
    for (const file of mounts.keys()) writeFileSync(markOf(file), '')
    const thawed = new AbortController()
    const freezers = [...mounts.values()].map(mount => freeze(mount, seconds, thawed))
    // The time limit also holds for unmounted files, whose locks keep containers from starting.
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
      throw new Error(`it takes longer than the ${seconds} s limit for pausing writes`)
  })
}

/** The mount of each file that is in use. */
function mountsInUse(files: readonly string[]): ReadonlyMap<string, Mount> {
  return new Map(
    files.flatMap(file => {
      const device = deviceOf(file)
      const point = mountPointOf(file)
      if (device === null) return []
      if (point === undefined) throw new Error('a container has just stopped, and its volume is still in use')
      return [[file, { point, device: statSync(device).rdev }]]
    })
  )
}

/**
 * Thaw a file system that a crash has left frozen.
 *
 * @param spare - a mount point for it, because a frozen file system outlives its last mount
 */
export async function thawLeftOver(file: string, spare: string): Promise<void> {
  if (!existsSync(markOf(file))) return
  await withFileLock(file, async () => {
    if (!existsSync(markOf(file))) return
    if (deviceOf(file) !== null) {
      await mountAt(file, spare)
      // EINVAL: it is not frozen.
      await run('fsfreeze', ['--unfreeze', spare], { env: { ...process.env, LC_ALL: 'C' } })
        .catch((error: ProgramError) => {
          if (!/Invalid argument/.test(error.stderr)) throw error
        })
        .finally(async () => await unmountAt(spare))
    }
    rmSync(markOf(file))
  })
}
