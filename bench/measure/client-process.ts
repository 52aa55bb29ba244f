/** Client process for `comparison.ts`: gets load requests from its parent and replies with the results. */

import { type LoadResult, runLoad } from './load-generator.ts'
import type { Load } from './loads.ts'
import { createClient, type MemberAddress, type OperationType } from './operations.ts'

export interface LoadRequest {
  readonly member: MemberAddress
  readonly type: OperationType
  readonly load: Load
  readonly warmMs: number
  readonly ms: number
  /** Index of the first entry to read. */
  readonly first: number
}

export type LoadReply = { readonly result: LoadResult } | { readonly error: string }

async function run({ member, type, load, warmMs, ms, first }: LoadRequest): Promise<LoadResult> {
  const clients = await Promise.all(Array.from({ length: load.clients }, () => createClient(member, type, load, first)))
  const callers = clients.flatMap(({ start }) => new Array<typeof start>(load.inFlight / load.clients).fill(start))
  return await runLoad(callers, warmMs, ms).finally(() => {
    for (const { close } of clients) close()
  })
}

process.on('message', (message: unknown) => {
  void run(message as LoadRequest)
    .then(
      (result): LoadReply => ({ result }),
      (error: unknown): LoadReply => ({ error: String(error) })
    )
    .then(reply => process.send?.(reply))
})
