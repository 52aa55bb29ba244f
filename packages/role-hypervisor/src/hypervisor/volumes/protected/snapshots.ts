/**
 * Snapshots of protected volumes, each of which exists for one piece of work.
 *
 * A snapshot keeps every block that the service overwrites, so it is given up before the file is full, and never stays
 * without a process that watches it. Its holder deletes it when this process ends. After a power cut, the next look at
 * the mounted volume does.
 */
import { randomUUID } from 'node:crypto'
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { VolumeFile } from '../../drivers/driver.ts'
import { type Holder, startHolder } from '../../holder.ts'
import { MIB } from '../../storages.ts'
import { deviceOf, inTurn, mountTopLevel, sizeMiBOf, unmountAt } from '../file-system.ts'
import { btrfs, readBtrfs, SUBVOLUME, writableBytes } from './btrfs.ts'

export type VolumePlace = Pick<VolumeFile, 'file' | 'directory'>
/** Only the snapshot for a backup can be changed. */
type Purpose = 'backup' | 'export' | 'copy' | 'move'

/** Of the subvolume, and of the directory at which the top level is mounted for it. */
const PREFIX = 'snapshot-'
const LOOK_MS = 50
/** The part of the room that is left for the service while the kernel frees the blocks of a snapshot. */
const MARGIN = 1 / 4

/** A `btrfs send` that is about to end refuses the deletion. The sync wakes the thread that frees the blocks. */
const KEEPER = `point=$1 snapshot=$1/$2; shift 2
btrfs subvolume snapshot "$@" "$point/${SUBVOLUME}" "$snapshot" > /dev/null || exit
echo taken
cat
for pause in 0 1 5; do
  sleep $pause
  btrfs subvolume delete "$snapshot" > /dev/null 2>&1 && break
done
btrfs filesystem sync "$point" > /dev/null 2>&1
[ ! -e "$snapshot" ] && umount --lazy "$point"`

/** Like the turns of files, these belong to the process: the driver, moves, exports and backups all use them. */
const opened = new Set<VolumeSnapshot>()
/** Files in which this process knows of nothing that is left over. */
const swept = new Set<string>()

const snapshotsOf = (file: string): readonly VolumeSnapshot[] => [...opened].filter(one => one.file === file)
export const hasSnapshots = (file: string): boolean => snapshotsOf(file).length > 0

export class VolumeSnapshot {
  readonly name = `${PREFIX}${randomUUID()}`
  readonly file: string
  readonly purpose: Purpose
  readonly #point: string
  readonly #givenUp = new AbortController()
  #keeper: Holder | undefined
  #watch: NodeJS.Timeout | undefined

  private constructor ({ file, directory }: VolumePlace, purpose: Purpose) {
    this.file = file
    this.purpose = purpose
    this.#point = join(directory, this.name)
  }

  /** Prepare one, with a mount of its own, because containers may stop. Call it `inTurn`, and `release` it later. */
  static async open (volume: VolumePlace, purpose: Purpose): Promise<VolumeSnapshot> {
    const snapshot = new VolumeSnapshot(volume, purpose)
    opened.add(snapshot)
    try {
      await mountTopLevel(volume.file, snapshot.#point)
      await deleteLeftOver(volume.file, snapshot.#point)
      // Docker makes such subvolumes when it runs in a container, and a snapshot shows them as empty directories.
      const [, nested] =
        / path (.*)/.exec(await btrfs('subvolume', 'list', '-o', join(snapshot.#point, SUBVOLUME))) ?? []
      if (nested !== undefined) {
        throw new Error(`a snapshot would lack ${JSON.stringify(nested)}, which a program has made as a subvolume of ` +
          'btrfs; replace it with a plain directory')
      }
      return snapshot
    } catch (error) {
      await snapshot.release()
      throw error
    }
  }

  /** Its files, once it is taken. */
  get path (): string { return join(this.#point, this.name) }
  /** Says that it is given up, and why. Its user must then stop reading, and release it at once. */
  get signal (): AbortSignal { return this.#givenUp.signal }

  /** Write what waits in memory, so that `take` has little to do. The second round has what came during the first. */
  async flush (): Promise<void> {
    for (let round = 0; round < 2; round++) await btrfs('filesystem', 'sync', this.#point)
  }

  async take (): Promise<void> {
    this.signal.throwIfAborted()
    const options = this.purpose === 'backup' ? [] : ['-r']
    this.#keeper = startHolder(KEEPER, [this.#point, this.name, ...options], 'no snapshot can be taken')
    this.#watchRoom()
    await this.#keeper.ready
  }

  giveUp (why: string): void { this.#givenUp.abort(new Error(`its snapshot was given up, because ${why}`)) }

  /** It can be repeated, and never fails: what stays is removed by the next look at the volume. */
  async release (): Promise<void> {
    clearInterval(this.#watch)
    const isDeleted = await this.#keeper?.release() ?? true
    const isUnmounted = await unmountAt(this.#point).then(() => true, () => false)
    opened.delete(this)
    if (!isDeleted || !isUnmounted) swept.delete(this.file)
  }

  /** A volume that was nearly full before keeps its snapshot for as long as little is written. */
  #watchRoom (): void {
    const { uuid = '' } = readBtrfs(this.file) ?? {}
    const marginBytes = MARGIN * (statSync(this.file).size - sizeMiBOf(this.file) * MIB)
    let mostBytes = 0
    const look = (): void => {
      try {
        const bytes = writableBytes(this.#point, uuid)
        mostBytes = Math.max(mostBytes, bytes)
        if (bytes < Math.min(marginBytes, mostBytes / 2))
          this.giveUp('the service needs the space; enlarge the volume')
      } catch (error) { this.giveUp(`the free space is unknown: ${(error as Error).message}`) }
    }
    this.#watch = setInterval(look, LOOK_MS).unref()
    look()
  }
}

/** @param find - throws unless the volume is on this node, which may change while it waits for its turn */
export const openSnapshot = async (find: () => VolumePlace, purpose: Purpose): Promise<VolumeSnapshot> =>
  await inTurn(find().file, async () => await VolumeSnapshot.open(find(), purpose))

/** Snapshots keep their volume mounted, and its containers must not wait for a backup to end. */
export function giveUpSnapshots (file: string, why: string): void {
  for (const snapshot of snapshotsOf(file)) if (snapshot.purpose !== 'move') snapshot.giveUp(why)
}

const leftOverIn = (directory: string, file: string): readonly string[] => readdirSync(directory)
  .filter(name => name.startsWith(PREFIX) && !snapshotsOf(file).some(one => one.name === name))
  .map(name => join(directory, name))

async function deleteLeftOver (file: string, top: string): Promise<void> {
  const paths = leftOverIn(top, file)
  if (paths.length === 0) return
  await btrfs('subvolume', 'delete', ...paths)
  await btrfs('filesystem', 'sync', top)
}

/** Remove the snapshots and mounts that a crash has left. It costs nothing once that is done. */
export async function sweepSnapshots ({ file, directory }: VolumePlace): Promise<void> {
  // On a shared storage, another node may have it mounted unless this one has, and may leave snapshots in it.
  if (deviceOf(file) === null) return void swept.delete(file)
  if (swept.has(file)) return
  await inTurn(file, async () => {
    if (deviceOf(file) === null) return
    const top = join(directory, `${PREFIX}sweep`)
    try {
      await mountTopLevel(file, top)
      await deleteLeftOver(file, top)
    } finally { for (const point of leftOverIn(directory, file)) await unmountAt(point) }
    swept.add(file)
  })
}
