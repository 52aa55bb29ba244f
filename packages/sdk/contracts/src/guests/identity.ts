/** What a service that stops first keeps from one replica to the next: its host name and its addresses. Pure. */
import * as z from 'zod'

type Definition = Readonly<Record<string, unknown>>

/** The capability of the backup role whose records take host names. The log refuses them before `upgrade finish`. */
export const SAVED_HOST_NAMES = 'backup.host-names/1'

/** A definition has at most 16 KiB. These limits are for one volume, and for one network. */
export const HOST_NAMES_MAX = 16
export const RESERVATIONS_MAX = 48

/** The field `hostNames` of a volume. RabbitMQ, for example, finds its files only under the name that wrote them. */
export const hostNames = z.array(z.object({
  service: z.string().max(63), name: z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,62}$/)
})).max(HOST_NAMES_MAX)
export type HostNames = z.output<typeof hostNames>

export const hostNamesIn = (volume: Definition | undefined): HostNames | undefined =>
  hostNames.optional().safeParse(volume?.['hostNames']).data

/**
 * The host name of a container that was given none. With runtime options it has twelve hexadecimal digits, like the ID
 * by which Docker names a container. Otherwise it is the guest's name, without what a host name cannot contain.
 */
export function defaultHostName (guest: string, hasRuntime: boolean, sha256: (text: string) => string): string {
  if (hasRuntime) return sha256(guest).slice(0, 12)
  return guest.replace(/[^A-Za-z0-9-]+/g, '-').replace(/^-+/, '').slice(0, 63).replace(/-+$/, '') || 'container'
}

/** The field `reservations` of a network: addresses that wait for the next replica of a service, the newest first. */
export const reservations = z.array(z.object({
  application: z.string(), service: z.string(), address: z.ipv4(),
  mac: z.string().regex(/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/i)
}))
export type Reservation = z.output<typeof reservations>[number]

export const reservationsIn = (network: Definition | undefined): readonly Reservation[] =>
  reservations.safeParse(network?.['reservations'] ?? []).data ?? []

interface WithCards { readonly networks?: ReadonlyArray<{ readonly address?: string, readonly mac?: string }> }

const keysOf = ({ networks = [] }: WithCards): readonly string[] =>
  networks.flatMap(({ address = '', mac = '' }) => [
    ...address === '' ? [] : [`ip-${address}`], ...mac === '' ? [] : [`mac-${mac}`]
  ])

/**
 * The unique keys of a guest after its definition has changed to `next`. Keys that an operator has added stay.
 *
 * Roles claim these keys instead of the schema. A kind that has resources already cannot get a schema with keys, and a
 * team may have used the kind `vm` before it enabled `placement`.
 */
export function vmKeys (
  { keys, definition }: { readonly keys: readonly string[], readonly definition: Definition }, next: object
): string[] {
  const before = keysOf(definition)
  return [...new Set([...keys.filter(key => !before.includes(key)), ...keysOf(next)])]
}
