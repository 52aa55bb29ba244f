/** The address at which this node reaches another hypervisor, for files and for live migration. Pure. */
import { separatedByNat } from '@hivemind/contracts'
import type { OtherNode, View } from '../view.ts'

/** A hypervisor that serves files. */
export interface Source {
  readonly name: string
  readonly host: string
  readonly port: number
  /** Whether a router lies in between, which only the tunnel crosses. */
  readonly isBehindNat?: boolean
}

/** @param tunnelAddress - of the other node, if this one has a tunnel to it */
export function sourceOf(
  other: Pick<OtherNode, 'name' | 'port' | 'addresses' | 'observedAddress'>,
  own: Pick<View, 'observedAddress'>,
  tunnelAddress: string | undefined
): Source | undefined {
  const {
    name,
    port,
    addresses: [advertised]
  } = other
  const isBehindNat = separatedByNat(own, other)
  const host = isBehindNat ? (tunnelAddress ?? advertised) : advertised
  return host === undefined ? undefined : { name, host, port, isBehindNat }
}
