/**
 * Volumes of containers. Pure.
 *
 * A volume is a `vm` resource that never runs, with one disk. So it is placed, moved, kept and adopted like a guest.
 */
import { posix } from 'node:path'
import { REPLICA_DEFAULTS, VOLUME_DRIVER, volumeDefinition, volumeResourceName } from '@hivemind/contracts'
import * as z from 'zod'

export { PROTECTION_FEATURE, protectedFileMiB, protectedSizeMiB, SHARED_DISK_REPLICAS_MAX } from '@hivemind/contracts'
export { VOLUME_DRIVER, volumeDefinition }

const PREFIX = volumeResourceName('')

/** A smaller file system has no journal. */
export const SIZE_MIN_MIB = 16
export const SIZE_DEFAULT_MIB = REPLICA_DEFAULTS.volumeMiB

export const volumeName = z
  .string()
  .regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$/, 'expected a name of up to 100 letters, digits, ".", "-" and "_"')

const isMountPath = (path: string): boolean =>
  /^\/[^\0]*[^\0/]$/.test(path) && posix.normalize(path) === path && !/^\/(proc|sys|dev)(\/|$)/.test(path)

export const volumeMount = z.object({
  name: volumeName.describe('Name of the volume.'),
  path: z
    .string()
    .max(255)
    .refine(isMountPath, 'expected an absolute path such as /data, outside /dev, /proc and /sys')
    .describe('Mount path in the container.'),
  readOnly: z.boolean().default(false).describe('Whether the mount is read-only.')
})
export type VolumeMount = z.output<typeof volumeMount>

/** Name of the resource of a volume. */
export const resourceNameOf = volumeResourceName
export const volumeNameOf = ({ name }: { readonly name: string }): string =>
  name.startsWith(PREFIX) ? name.slice(PREFIX.length) : name

/** Size of a volume, or of the disk of a container; 0 for a container without a limit. */
export const sizeOf = ({ disks }: { readonly disks: ReadonlyArray<{ readonly sizeMiB: number }> }): number =>
  disks[0]?.sizeMiB ?? 0

/** Read `NAME:PATH[:ro]`, as for `docker run --volume`. */
export function parseMount(text: string): VolumeMount {
  const [name = '', path, mode = 'rw', ...rest] = text.split(':')
  if (/^[./~]/.test(name))
    throw new Error(`"${text}": a container cannot mount host files; expected the name of a volume, as in data:/srv`)
  if (path === undefined || rest.length > 0 || (mode !== 'ro' && mode !== 'rw'))
    throw new Error(`"${text}": expected NAME:PATH or NAME:PATH:ro, such as data:/srv`)
  const { data, error } = volumeMount.safeParse({ name, path: path.replace(/(?<=.)\/$/, ''), readOnly: mode === 'ro' })
  if (data === undefined) throw new Error(`"${text}": ${error.issues[0]?.message}`)
  return data
}

export const formatMount = ({ name, path, readOnly }: VolumeMount): string => `${name}:${path}${readOnly ? ':ro' : ''}`
