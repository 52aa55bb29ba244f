/** The host names of services, as their volumes and backups record them. Pure. */
import * as z from 'zod'

type Definition = Readonly<Record<string, unknown>>

/** The capability of the backup role whose records take host names. The log refuses them before `upgrade finish`. */
export const SAVED_HOST_NAMES = 'backup.host-names/1'

/** A volume's definition has at most 16 KiB. */
export const HOST_NAMES_MAX = 16

/** The field `hostNames` of a volume. RabbitMQ, for example, finds its files only under the name that wrote them. */
export const hostNames = z
  .array(
    z.object({
      service: z.string().max(63),
      name: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/)
    })
  )
  .max(HOST_NAMES_MAX)
export type HostNames = z.output<typeof hostNames>

export const hostNamesIn = (volume: Definition | undefined): HostNames | undefined =>
  hostNames.optional().safeParse(volume?.['hostNames']).data

/**
 * The host name of a container that was given none. With runtime options it has twelve hexadecimal digits, like the ID
 * by which Docker names a container. Otherwise it is the guest's name, without what a host name cannot contain.
 */
export function defaultHostName(guest: string, hasRuntime: boolean, sha256: (text: string) => string): string {
  if (hasRuntime) return sha256(guest).slice(0, 12)
  return (
    guest
      .replace(/[^A-Za-z0-9-]+/g, '-')
      .replace(/^-+/, '')
      .slice(0, 63)
      .replace(/-+$/, '') || 'container'
  )
}
