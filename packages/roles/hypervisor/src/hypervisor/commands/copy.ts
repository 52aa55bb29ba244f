/** The node's end of `hivemind app cp`. The tunnel carries a tar archive in one direction. */
import { hash } from 'node:crypto'
import { copyRequest } from '@hivemind/contracts'
import { type Ask, type AskContext, defineAsk } from '@hivemind/role'
import { copyFiles } from '../drivers/container/copy/copy.ts'
import type { GuestPlace } from '../own-driver.ts'
import type { View } from '../view.ts'
import { guestText } from './audit.ts'
import { ENTERS, requireEntry } from './entry.ts'
import { offerTunnel } from './tunnels.ts'

/** For each application. A copy is a process of the node, and the container's limit counts little of its memory. */
const COPIES_MAX = 4

/** @param find - throws unless the guest is a container that runs here */
export function copyAsk(find: (vm: string) => GuestPlace): Ask<unknown, View> {
  const copies = new Set<{ readonly owner: string }>()
  return defineAsk(
    copyRequest,
    async (request, context: AskContext<unknown, View>) => {
      requireEntry(request.vm, context)
      const place = find(request.vm)
      if (request.key !== undefined && place.vm.replica?.attachHash !== hash('sha256', request.key))
        throw new Error(`${request.vm} is not waiting for this client`)
      const copy = { owner: place.vm.replica?.application ?? place.vm.name }
      return await offerTunnel(context, async tunnel => {
        if ([...copies].filter(({ owner }) => owner === copy.owner).length >= COPIES_MAX)
          throw new Error(`${copy.owner} already has the maximum of ${COPIES_MAX} copies under way on this node`)
        copies.add(copy)
        return await copyFiles(place, request, tunnel).finally(() => copies.delete(copy))
      })
    },
    {
      ...ENTERS,
      audit: (request, context) =>
        `${guestText(request.vm, context)} ${request.direction}${'deletes' in request ? ' --delete' : ''} ${request.path}`
    }
  )
}
