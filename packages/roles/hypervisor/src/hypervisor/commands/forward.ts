/** One TCP connection of `hivemind app forward`, to a port of a container on this node. */
import type { Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { type Ask, type AskContext, defineAsk } from '@hivemind/role'
import * as z from 'zod'
import type { View } from '../view.ts'
import { guestText } from './audit.ts'
import { ENTERS, requireEntry } from './entry.ts'
import { offerTunnel } from './tunnels.ts'

const request = z.strictObject({
  vm: z.string().max(63),
  port: z.int().min(1).max(65_535),
  /** Only find out whether the port takes a connection. */
  probe: z.boolean().default(false)
})

/** @param dial - throws when the guest does not run here, or does not take the connection */
export const forwardAsk = (
  dial: (vm: string, port: number, signal: AbortSignal) => Promise<Socket>
): Ask<unknown, View> =>
  defineAsk(
    request,
    async ({ vm, port, probe }, context: AskContext<unknown, View>) => {
      requireEntry(vm, context)
      return await offerTunnel(context, async ({ data, signal }) => {
        const socket = await dial(vm, port, signal)
        try {
          if (!probe) await Promise.all([pipeline(data, socket, { signal }), pipeline(socket, data, { signal })])
        } finally {
          socket.destroy()
        }
      })
    },
    { ...ENTERS, audit: ({ vm, port }, context) => `${guestText(vm, context)} ${port}` }
  )
