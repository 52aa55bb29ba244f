/** Settings of the role `hypervisor`. */
import { isAbsolute } from 'node:path'
import * as z from 'zod'
import { REGISTRY } from './images/registry/reference.ts'

const path = z.string().refine(isAbsolute, 'expected an absolute path')
const name = z.string().regex(/^[a-z0-9][a-z0-9-]{0,30}$/, 'expected lower-case letters, digits and dashes')

const storage = z.strictObject({
  path: path.describe('Its directory.'),
  shared: z.boolean().default(false).describe('Whether all nodes have the same files there, as with NFS.')
})

const registry = z.strictObject({
  caFile: path.optional().describe('File on each hypervisor with the certificate of its private authority.'),
  plainHttp: z.boolean().optional().describe('Use HTTP: everybody on the way can read its password, and change images.')
})

export const config = z.strictObject({
  directory: path
    .optional()
    .describe(
      'Directory of guests, disks and images; by default in the data directory. ' +
        'A node keeps its present one until it has no guests.'
    ),
  storages: z.record(name, storage).default({}).describe('More places for disks, by name, for `vm define --storage`.'),
  drivers: z
    .record(name, path)
    .default({})
    .describe('Modules with drivers of your own, by name. Each node with such guests needs the file.'),
  runc: path.optional().describe('The runc that runs containers, on each hypervisor; by default that of the system.'),
  unknownGuests: z
    .enum(['adopt', 'warn', 'ignore'])
    .default('warn')
    .describe('What happens to a running guest whose resource was removed; `adopt` defines it again.'),
  shutdownSeconds: z
    .int()
    .min(1)
    .max(3_600)
    .default(60)
    .describe('Time for a guest that restarts or moves to shut down, before it is stopped.'),
  registries: z
    .record(z.string().regex(REGISTRY, 'expected a host, optionally with a port'), registry)
    .optional()
    .describe('Registries without a public certificate, by `HOST` or `HOST:PORT`.'),
  imageMaxMiB: z
    .int()
    .min(1)
    .optional()
    .describe('Largest image for containers that is pulled or uploaded, without compression; by default 32 GiB.'),
  keepRemovedDays: z.number().min(0).max(3_650).default(7).describe('How long disks are kept after `vm undefine`.'),
  exports: z
    .strictObject({
      directory: path.describe('It must exist on each node.'),
      keep: z.int().min(1).max(10_000).default(7).describe('How many archives of each guest stay there.')
    })
    .optional()
    .describe('Where the action `export` writes archives of guests.'),
  reservedMiB: z
    .int()
    .min(0)
    .optional()
    .describe(
      'Memory of a node that guests do not get; by default 512 MiB and ' +
        'an eighth of its memory, up to 1024. A cluster that first enabled the role before release 0.1.6 has 1024.'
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
    .describe('TCP port at which other hypervisors fetch images and disks; 0 for any free one.')
})
export type Config = z.output<typeof config>
