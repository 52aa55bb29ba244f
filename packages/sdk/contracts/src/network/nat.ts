/** Which nodes can be dialled at their own addresses, as far as NAT decides that. Pure. */

/** A member has an observed address only while it is behind NAT. It is that of its router. */
interface Placed {
  readonly observedAddress?: string | undefined
}

/** Whether `to` is behind a router that `from` is not known to share. */
export const separatedByNat = (from: Placed, to: Placed): boolean =>
  to.observedAddress !== undefined && to.observedAddress !== from.observedAddress
