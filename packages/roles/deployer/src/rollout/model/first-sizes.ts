/**
 * The sizes with which volumes and the disks of replicas begin when their file states none. Pure.
 *
 * A size is in the log before its guest has a node, and a guest may move. So a file system begins small only if every
 * hypervisor can enlarge it in use. Elsewhere each step would restart its service.
 */
import { GROWTH_FEATURES, PROTECTED_FIRST_MIB, REPLICA_DEFAULTS, type ServiceSpec } from '@hivemind/contracts'
import { isProtected, type Protection } from '../../state/applications.ts'
import type { Snapshot } from '../../state/snapshot.ts'
import { isLegacySpec } from '../../stored.ts'

/** With its headroom, a protected volume takes as much of its node as a plain one. */
const SMALL_MIB = { disk: 256, volume: 1_024, protectedVolume: PROTECTED_FIRST_MIB } as const

const beginsSmall = (format: keyof typeof GROWTH_FEATURES, snapshot: Snapshot): boolean =>
  snapshot.view.smallDisks === true && snapshot.isOfferedByAll(GROWTH_FEATURES[format])

export const firstDiskMiB = (spec: ServiceSpec, snapshot: Snapshot): number =>
  !isLegacySpec(spec) && beginsSmall('ext4', snapshot) ? SMALL_MIB.disk : REPLICA_DEFAULTS.diskMiB

export function firstVolumeMiB(volume: Protection & { readonly grows?: boolean }, snapshot: Snapshot): number {
  if (!volume.grows || !beginsSmall(isProtected(volume) ? 'btrfs' : 'ext4', snapshot)) return REPLICA_DEFAULTS.volumeMiB
  return isProtected(volume) ? SMALL_MIB.protectedVolume : SMALL_MIB.volume
}
