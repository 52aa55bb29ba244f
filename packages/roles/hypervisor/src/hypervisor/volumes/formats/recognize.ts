/** Finds out which format a file or a mount has. */

import type { StatsFs } from 'node:fs'
import { readBtrfs } from '../btrfs.ts'
import { BTRFS } from './btrfs.ts'
import { EXT4 } from './ext4.ts'
import type { Format } from './format.ts'

/** As statfs(2) names the type. */
const BTRFS_SUPER_MAGIC = 0x9123_683e

/** The file decides, and not the definition: a volume may wait for its conversion, and is never converted back. */
export const formatOf = (file: string): Format => (readBtrfs(file) === null ? EXT4 : BTRFS)

export const formatOfMount = ({ type }: StatsFs): Format => (type === BTRFS_SUPER_MAGIC ? BTRFS : EXT4)

/** Whether the file has the format that backups and standbys need. */
export const isProtected = (file: string): boolean => formatOf(file) === BTRFS
