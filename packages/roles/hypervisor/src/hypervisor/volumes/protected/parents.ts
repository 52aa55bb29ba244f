/**
 * The snapshots that a volume keeps for its standbys. Each is the parent of the next `btrfs send -p`. The snapshot
 * before a release is kept in the same way, as the parent of the one that is uploaded. So the *owner* of a parent is
 * either the id of a standby, or a result of `releaseOwner`.
 *
 * They outlive this process, because a standby without a parent needs all the data again. So the headroom is watched
 * for as long as the volume is mounted: by this process, and after its end by a shell, until the next process takes
 * over.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFileSync, run } from '@hivemind/system'
import { type Holder, startHolder } from '../../os/holder.ts'
import { BTRFS_OPTIONS, type VolumePlace } from '../btrfs.ts'
import { Headroom, IS_LOW, POLL_MS, SPACE_NEEDED } from './headroom.ts'

const PREFIX = 'parent.'
/** This file tells the guarding shell the limits of the headroom, and whether another process has taken over. */
const GUARD_FILE = 'parent-guard'
const RETRY_MS = 1_000

/**
 * The script that deletes parents. It runs in a mount namespace of its own. It mounts the loop device and not the file,
 * so it never waits for the file's lock. While the device is open, it is not given to another file. A `btrfs send` that
 * is about to end blocks the deletion, so that is retried.
 */
const DELETE = `sysfs=$0 point=$1 prefix=$2 kept=$3
set -- "$sysfs"/devices/*
[ -e "$1" ] || exit 0
device=/dev/\${1##*/}
exec 3< "$device"
[ -e "$1" ] && mount -t btrfs -o ${BTRFS_OPTIONS},subvol=/,noatime "$device" "$point" && cd "$point" || exit
for name in "$prefix"*; do
  [ "$name" = "$kept" ] && continue
  for pause in 0.1 0.2 0.5 1 1; do
    { [ ! -e "$name" ] || btrfs subvolume delete "$name"; } && continue 2
    sleep $pause
  done
  exit 1
done
[ -n "$kept" ] || btrfs filesystem sync .`

const GUARD = `sysfs=$1 directory=$2 own=$3 delete=$4
echo guarding
cat
exec > /dev/null 2>&1
${IS_LOW}
while read -r guard total margin < "$directory/${GUARD_FILE}" && [ "$guard" = "$own" ] && [ -d "$sysfs" ]; do
  is_low && unshare --mount sh -c "$delete" "$sysfs" "$directory" ${PREFIX} && exit
  sleep 0.1
done`

/** @param transfer - names the snapshots of one moment, and has no dot */
export const parentName = (owner: string, transfer: string): string => `${PREFIX}${owner}.${transfer}`

/** @param snapshot - the id of the resource that has ordered it */
export const releaseOwner = (snapshot: string): string => `release+${snapshot}`
export const isReleaseOwner = (owner: string): boolean => owner.startsWith(releaseOwner(''))
export const releaseSnapshotName = (snapshot: string, takenAt: number): string =>
  parentName(releaseOwner(snapshot), String(takenAt))

/** The watched volumes, by file. Like the file locks, they are shared by the whole process. */
const watched = new Map<string, Parents>()

export const parentsOf = (file: string): Parents | undefined => watched.get(file)

/** Watch a mounted volume, which has a parent for that owner or is about to get one. */
export function watchParents(volume: VolumePlace, owner: string): Parents {
  const parents = watched.getOrInsertComputed(volume.file, () => new Parents(volume))
  parents.owners.set(owner, performance.now())
  return parents
}

/** Watch the parents that an earlier process or mount has left. @param top - where the top level is mounted */
export function findParents(volume: VolumePlace, top: string): void {
  for (const name of readdirSync(top))
    if (name.startsWith(PREFIX)) watchParents(volume, name.slice(PREFIX.length, name.lastIndexOf('.')))
}

class Parents {
  /** The owners that may have parents, and when each was last heard of. */
  readonly owners = new Map<string, number>()
  readonly #volume: VolumePlace
  readonly #id = crypto.randomUUID()
  readonly #guard: Holder
  #headroom: Headroom
  #sends = new AbortController()
  #guardLine = ''

  constructor(volume: VolumePlace) {
    this.#volume = volume
    this.#headroom = new Headroom(volume.file)
    this.#guard = startHolder(GUARD, [this.#headroom.sysfs, volume.directory, this.#id, DELETE], 'it has no guard')
    this.#guard.ready.catch(() => {})
    this.#guard.unref()
    this.#pollAfter(0)
  }

  /** This signal aborts the sends that have begun so far. */
  get signal(): AbortSignal {
    return this.#sends.signal
  }

  /** @throws unless a new parent would still be watched after the end of this process */
  async expectGuard(): Promise<void> {
    this.#instructGuard()
    await this.#guard.ready
  }

  endSends(why: string): void {
    this.#sends.abort(new Error(`its snapshot was dropped, because ${why}`))
    this.#sends = new AbortController()
  }

  async keepOnly(owner: string, transfer: string | undefined): Promise<void> {
    await this.#delete(parentName(owner, ''), transfer === undefined ? '' : parentName(owner, transfer))
  }

  /** Delete the parents of an owner. The watch ends with the last of them. */
  async drop(owner: string): Promise<void> {
    const heardMs = this.owners.get(owner)
    await this.keepOnly(owner, undefined)
    if (this.owners.get(owner) === heardMs) this.owners.delete(owner)
    if (this.owners.size === 0) this.close()
  }

  /** End the watch, when the volume is no longer mounted or has no parents. */
  close(): void {
    if (watched.get(this.#volume.file) !== this) return
    watched.delete(this.#volume.file)
    rmSync(join(this.#volume.directory, GUARD_FILE), { force: true })
    void this.#guard.release()
  }

  #pollAfter(pauseMs: number): void {
    setTimeout(() => {
      if (watched.get(this.#volume.file) !== this) return
      this.#poll().then(
        () => this.#pollAfter(POLL_MS),
        () => this.#pollAfter(RETRY_MS)
      )
    }, pauseMs).unref()
  }

  async #poll(): Promise<void> {
    if (!existsSync(this.#headroom.sysfs)) return
    if (!this.#headroom.isLow()) return this.#instructGuard()
    this.endSends(SPACE_NEEDED)
    await this.#delete(PREFIX, '')
    this.#headroom = new Headroom(this.#volume.file)
  }

  #instructGuard(): void {
    const { totalBytes, marginBytes } = this.#headroom.limits
    const line = `${this.#id} ${totalBytes} ${marginBytes}\n`
    if (line !== this.#guardLine) replaceFileSync(join(this.#volume.directory, GUARD_FILE), line, { durable: false })
    this.#guardLine = line
  }

  async #delete(prefix: string, kept: string): Promise<void> {
    const words = [DELETE, this.#headroom.sysfs, this.#volume.directory, prefix, kept]
    await run('unshare', ['--mount', 'sh', '-c', ...words], { detached: true })
  }
}
