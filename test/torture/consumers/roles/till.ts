/**
 * A role that writes events while it is moved. Those that reach the leader between the append and the commit of the
 * new grant get an entry, which is then refused. Each event has its fence, from which the run knows what to expect.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { defineAsk, defineRole } from '@hivemind/role'
import { z } from 'zod'
import { config, EVENT } from './store.ts'

export const role = defineRole({
  name: 'till',
  version: '1.0.0',
  holders: 'one',
  config,
  select: () => 0,
  reconcile() {},
  proposes: { events: [EVENT] },
  asks: {
    /** It answers when the first event is written, and goes on with the others. */
    ring: defineAsk(
      z.object({ first: z.int(), count: z.int() }),
      async ({ first, count }, { fence, propose }) => {
        const write = (number: number): Promise<unknown> =>
          propose({ type: 'event-appended', body: { event: EVENT, payload: { number, fence } } })
        const writeOthers = async (): Promise<void> => {
          for (let number = first + 1; number < first + count; number++) {
            write(number).catch(() => {}) // The run reads the outcome from the log.
            await pause(1)
          }
        }
        await write(first)
        void writeOthers()
        return {}
      },
      { needs: 'operator' }
    )
  }
})
