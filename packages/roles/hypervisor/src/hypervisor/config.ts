/** Settings of the role `hypervisor`. */
import { isAbsolute } from 'node:path'
import * as z from 'zod'
import { REGISTRY } from './images/registry/reference.ts'

const path = z.string().refine(isAbsolute, 'expected an absolute path')
const name = z.string().regex(/^[a-z0-9][a-z0-9-]{0,30}$/, 'expected lower-case letters, digits and dashes')

const storage = z.strictObject({
  path: path.describe('Its directory.'),
  shared: z.boolean().default(false).describe('Whether the directory is shared by all nodes, as with NFS.')
})

const registry = z.strictObject({
  caFile: path.optional().describe("Path to the registry's private CA certificate on each hypervisor."),
  plainHttp: z
    .boolean()
    .optional()
    .describe('Use plain HTTP. Anyone on the network path can read the password and modify images.')
})

export const config = z.strictObject({
  directory: path
    .optional()
    .describe(
      'Directory for guests, disks and images; by default in the data directory. ' +
        'A node keeps using the old one until it has no guests.'
    ),
  storages: z
    .record(name, storage)
    .default({})
    .describe('Additional disk locations, by name, for `vm define --storage`.'),
  drivers: z
    .record(name, path)
    .default({})
    .describe('Custom driver modules, by name. The file must exist on each node that runs such guests.'),
  runc: path.optional().describe('Path to runc on each hypervisor; defaults to the system runc.'),
  unknownGuests: z
    .enum(['adopt', 'warn', 'ignore'])
    .default('warn')
    .describe('What happens to a running guest whose resource was removed; `adopt` defines it again.'),
  shutdownSeconds: z
    .int()
    .min(1)
    .max(3_600)
    .default(60)
    .describe('Time that a guest gets to shut down for a restart or move, before it is forcibly stopped.'),
  registries: z
    .record(z.string().regex(REGISTRY, 'expected a host, optionally with a port'), registry)
    .optional()
    .describe('Registries without a public certificate, by `HOST` or `HOST:PORT`.'),
  imageMaxMiB: z
    .int()
    .min(1)
    .optional()
    .describe('Maximum uncompressed size of a pulled or uploaded container image; by default 32 GiB.'),
  keepRemovedDays: z
    .number()
    .min(0)
    .max(3_650)
    .default(7)
    .describe('How long disks are kept after `vm undefine`, and the written files of a removed replica.'),
  exports: z
    .strictObject({
      directory: path.describe('The directory must exist on each node.'),
      keep: z.int().min(1).max(10_000).default(7).describe('Number of archives to keep per guest.')
    })
    .optional()
    .describe('Where the `export` action writes guest archives.'),
  reservedMiB: z
    .int()
    .min(0)
    .optional()
    .describe(
      'Memory withheld from guests on each node; by default 512 MiB plus ' +
        'an eighth of its memory, up to 1024. Clusters that first enabled the role before release 0.1.6 use 1024.'
    ),
  lowPorts: z
    .array(z.int().min(1).max(1_023))
    .max(64)
    .optional()
    .describe('Ports below 1024 that guests may publish, such as 80 and 443; by default none.'),
  port: z
    .int()
    .min(0)
    .max(65_535)
    .default(7_456)
    .describe('TCP port from which other hypervisors fetch images and disks; 0 for any free port.')
})
export type Config = z.output<typeof config>
