/** How the log reserves IP and MAC addresses: for a guest, and for a service that has stopped. Pure. */
import * as z from 'zod'

type Definition = Readonly<Record<string, unknown>>

/** A network's definition has at most 16 KiB. */
export const RESERVATIONS_MAX = 48

/** The field `reservations` of a network: addresses that wait for the next replica of a service, the newest first. */
export const reservations = z.array(
  z.object({
    application: z.string(),
    service: z.string(),
    address: z.ipv4(),
    mac: z.string().regex(/^[0-9a-f]{2}(:[0-9a-f]{2}){5}$/i)
  })
)
export type Reservation = z.output<typeof reservations>[number]

export const reservationsIn = (network: Definition | undefined): readonly Reservation[] =>
  reservations.safeParse(network?.['reservations'] ?? []).data ?? []

interface WithCards {
  readonly networks?: ReadonlyArray<{ readonly address?: string; readonly mac?: string }>
}

const keysOf = ({ networks = [] }: WithCards): readonly string[] =>
  networks.flatMap(({ address = '', mac = '' }) => [
    ...(address === '' ? [] : [`ip-${address}`]),
    ...(mac === '' ? [] : [`mac-${mac}`])
  ])

/**
 * The unique keys of a guest after its definition has changed to `next`. Keys that an operator has added stay.
 *
 * Roles claim these keys instead of the schema. A kind that has resources already cannot get a schema with keys, and a
 * team may have used the kind `vm` before it enabled `placement`.
 */
export function vmKeys(
  { keys, definition }: { readonly keys: readonly string[]; readonly definition: Definition },
  next: object
): string[] {
  const before = keysOf(definition)
  return [...new Set([...keys.filter(key => !before.includes(key)), ...keysOf(next)])]
}
