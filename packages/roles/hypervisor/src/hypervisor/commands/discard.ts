/** The ask behind `hivemind vm discard`, which deletes kept disks. */
import { type Ask, defineAsk, notFound } from '@hivemind/role'
import * as z from 'zod'
import type { GuestWorker } from '../guests/guest-worker.ts'

export const discardAsk = (find: (id: string) => GuestWorker | undefined): Ask => defineAsk(
  z.strictObject({ vm: z.string().max(128), force: z.boolean() }),
  async function * ({ vm, force }, { dryRun, refresh, self }): AsyncGenerator<{ readonly message: string }, void> {
    await refresh() // It may just have been adopted.
    const worker = find(vm)
    const kept = worker?.fact?.kept
    if (worker === undefined || kept === undefined) throw notFound(`${self.name} keeps no disks of ${vm}`)
    if (kept.isMounted === true)
      throw new Error(`a container on ${self.name} uses ${kept.name}; stop or discard it first. Nothing was changed`)
    if (kept.run !== null && !force)
      throw new Error(`${kept.name} runs on ${self.name}; add --force to stop it. Nothing was changed`)
    if (dryRun) return yield { message: `${kept.name}: would delete its disks on ${self.name}` }
    const done = worker.keeper.discard()
    worker.wake()
    await done
    yield { message: `${kept.name}: deleted its disks on ${self.name}` }
  },
  { local: true, needs: 'operator', ownNode: true, dryRun: true, audit: ({ vm }) => vm }
)
