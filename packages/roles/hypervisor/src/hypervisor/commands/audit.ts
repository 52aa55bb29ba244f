/** How the audit log names a guest. Pure. */
import { replicaFields } from '@hivemind/contracts'
import type { View } from '../view.ts'

/** An ask has only the ID of a guest, which tells nothing once the next release has replaced that replica. */
export function guestText(vm: string, { view }: { readonly view: Pick<View, 'vms'> }): string {
  const guest = view.vms.get(vm)
  if (guest === undefined) return vm
  const app = replicaFields.safeParse(guest.definition['replica']).data?.application
  return `${vm} (${guest.name}${app === undefined ? '' : ` of application ${app}`})`
}
