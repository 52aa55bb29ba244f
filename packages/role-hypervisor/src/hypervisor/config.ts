/** Settings of the role `hypervisor`. */
import { isAbsolute } from 'node:path'
import * as z from 'zod'

const path = z.string().refine(isAbsolute, 'expected an absolute path')
const name = z.string().regex(/^[a-z0-9][a-z0-9-]{0,30}$/, 'expected lower-case letters, digits and dashes')

export const config = z.strictObject({
  /** Where guests, their disks and images are. By default in the data directory of the agent. */
  directory: path.optional(),
  /** More places for disks. Every node that uses a shared one has the same files there. */
  storages: z.record(name, z.strictObject({ path, shared: z.boolean().default(false) })).default({}),
  /** Modules with drivers of your own, by name. */
  drivers: z.record(name, path).default({}),
  /** What happens with a running guest of ours that no resource describes. */
  unknownGuests: z.enum(['adopt', 'warn', 'ignore']).default('warn'),
  /** Time to shut down before a guest that restarts or moves is stopped. */
  shutdownSeconds: z.int().min(1).max(3_600).default(60),
  /** How long the disks of a removed guest are kept. */
  keepRemovedDays: z.number().min(0).max(3_650).default(7),
  /** Memory that guests do not get. */
  reservedMiB: z.int().min(0).default(1_024),
  /** Where other hypervisors fetch images and disks; 0 for any free port. */
  port: z.int().min(0).max(65_535).default(7_456)
})
export type Config = z.output<typeof config>
