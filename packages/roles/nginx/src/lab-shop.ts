/**
 * The web service of `hivemind lab web`, as a role: it handles a few requests at a time, and the others wait. So it
 * gets slow when there are too many.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { addressesOf, defineRole } from '@hivemind/role'
import * as z from 'zod'

const shop: { server: Server | null } = { server: null }

/** Answers in the order of the requests, each after a fixed time. */
function startServer(slots: number, handlingMs: number): Server {
  const free = Array.from({ length: slots }, () => Promise.resolve())
  let next = 0
  return createServer((_, answer) => {
    const slot = next++ % slots
    free[slot] = (free[slot] ?? Promise.resolve()).then(async () => {
      await delay(handlingMs)
      answer.end('thank you\n')
    })
  })
}

export const role = defineRole({
  name: 'lab-shop',
  version: '1.0.0',
  holders: 'every',
  degraded: 'continue',
  stallMs: 120_000,
  watches: { members: true },
  publishes: ['services'],
  config: z.strictObject({ port: z.int(), slots: z.int(), handlingMs: z.int() }),
  select: ({ members, self }) => members.filter(({ id }) => id === self.id).flatMap(addressesOf)[0] ?? null,
  async reconcile(address, { config: { port, slots, handlingMs }, serve }) {
    if (address === null) return
    shop.server ??= startServer(slots, handlingMs)
    if (!shop.server.listening) await once(shop.server.listen(port, address), 'listening')
    await serve('shop', { port, address })
  },
  release() {
    shop.server?.close()
    shop.server = null
  }
})
