/**
 * Decides when the snapshots of a mounted volume must go, because its service needs the blocks that they keep.
 *
 * It reads the counters of btrfs in sysfs, as btrfs(5) describes them. Unlike statfs(2), these need no mount point, and
 * include the writes that wait in memory, which can be gigabytes.
 */
import { readFileSync, statSync } from 'node:fs'
import { protectedSizeMiB } from '../../../shared/volume.ts'
import { MIB } from '../../os/files.ts'
import { readBtrfs, SYSFS } from '../btrfs.ts'

export const POLL_MS = 50
export const SPACE_NEEDED = 'the service needs the space; enlarge the volume'

/** The part of the headroom that is left for the service while the kernel frees the blocks of a snapshot. */
const MARGIN = 1 / 4
/** The counters of space that can no longer be written. */
const TAKEN = [
  'system/total_bytes',
  'metadata/total_bytes',
  'data/bytes_used',
  'data/bytes_may_use',
  'data/bytes_reserved'
]

/** `Headroom.isLow` as a function of the shell, for the variables `sysfs`, `total` and `margin`. */
export const IS_LOW = `most=0
is_low() {
  left=$total
  for counter in ${TAKEN.join(' ')}; do
    read -r taken < "$sysfs/allocation/$counter" || return
    left=$((left - taken))
  done
  most=$((left > most ? left : most))
  [ $left -lt $margin ] && [ $left -lt $((most / 2)) ]
}`

export class Headroom {
  /** The directory of the file system in sysfs, which exists while it is mounted. */
  readonly sysfs: string
  readonly #file: string
  #totalBytes = 0
  #mostBytes = 0

  constructor(file: string) {
    this.#file = file
    this.sysfs = `${SYSFS}/${readBtrfs(file)?.uuid}`
  }

  /** The limits are read again when the length of the file has changed, which is the first step of growing. */
  get limits(): { readonly totalBytes: number; readonly marginBytes: number } {
    if (this.#totalBytes !== statSync(this.#file).size) this.#totalBytes = readBtrfs(this.#file)?.totalBytes ?? 0
    const totalBytes = this.#totalBytes
    return { totalBytes, marginBytes: MARGIN * (totalBytes - protectedSizeMiB(totalBytes / MIB) * MIB) }
  }

  /**
   * Whether the free space is below the margin, and below half of its peak. So a volume that was nearly full from the
   * start keeps its snapshots while little is written.
   *
   * @throws unless the volume is mounted
   */
  isLow(): boolean {
    const { totalBytes, marginBytes } = this.limits
    const counters = TAKEN.map(name => Number(readFileSync(`${this.sysfs}/allocation/${name}`, 'utf8')))
    const leftBytes = counters.reduce((left, taken) => left - taken, totalBytes)
    this.#mostBytes = Math.max(this.#mostBytes, leftBytes)
    return leftBytes < Math.min(marginBytes, this.#mostBytes / 2)
  }
}
