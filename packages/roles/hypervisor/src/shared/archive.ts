/**
 * The archive of `hivemind vm export`: a tar file, compressed with gzip, with `guest.json` and then a file for each
 * disk or volume. It needs no image of the cluster. Pure.
 */
import { hostNames } from '@hivemind/contracts'
import * as z from 'zod'
import { SIZE_MIN_MIB, volumeName } from './volume.ts'

export const ARCHIVE_FILES = {
  description: 'guest.json',
  root: 'root.tar',
  kernel: 'kernel',
  initrd: 'initrd'
} as const
export const diskEntry = (disk: string): string => `disk-${disk}.qcow2`
export const volumeEntry = (volume: string): string => `volume-${volume}.tar`

/** cloud-init treats a boot with a new instance ID as the first boot of a machine. */
const instanceId = z.string().regex(/^[\w-]{0,80}$/)

export const archivedGuest = z.object({
  name: z.string().max(127),
  tags: z.record(z.string(), z.string()),
  definition: z.record(z.string(), z.unknown()),
  volumes: z
    .array(z.object({ name: volumeName, sizeMiB: z.int().min(SIZE_MIN_MIB), hostNames: hostNames.optional() }))
    .max(16),
  /** Absent in archives of release 0.1.2. */
  instance: instanceId.optional()
})
export type ArchivedGuest = z.output<typeof archivedGuest>

/** What a driver adds to the description. */
const content = z.object({
  /** For a machine: the names of its disks. */
  disks: z
    .array(z.string().regex(/^[a-z0-9][a-z0-9_-]{0,30}$/))
    .max(17)
    .default([]),
  /** For a machine that boots a kernel directly: the kernel's command line. */
  parameters: z
    .string()
    .max(1_024)
    .regex(/^[\x20-\x7e]*$/)
    .optional(),
  /** For a container: what its image says, as in the configuration of an OCI image. */
  config: z.record(z.string(), z.unknown()).optional()
})
export type ArchivedContent = z.output<typeof content>

export const description = archivedGuest.extend({ format: z.literal(1), createdAt: z.string(), ...content.shape })
export type Description = z.output<typeof description>

/** The names of the files that follow the description. */
export const entriesOf = ({ disks, volumes, parameters, config }: Description): readonly string[] => [
  ...disks.map(diskEntry),
  ...volumes.map(({ name }) => volumeEntry(name)),
  ...(parameters === undefined ? [] : [ARCHIVE_FILES.kernel, ARCHIVE_FILES.initrd]),
  ...(config === undefined ? [] : [ARCHIVE_FILES.root])
]

/** The field `imported` of a `vm` resource, which names the archive that its first installation comes from. */
export const importedFrom = z.object({
  id: z.uuid().describe('ID of the unpacked archive on its node.'),
  volume: volumeName.optional().describe('For a volume: its name in the archive.'),
  image: z
    .string()
    .regex(/^[0-9a-f]{64}$/)
    .optional()
    .describe('For a container: SHA-256 of its files.'),
  instance: instanceId
    .optional()
    .describe('For a machine that is not a clone: its cloud-init instance ID; empty if the archive has none.')
})
