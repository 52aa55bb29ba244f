/** Client process for `comparison.ts`: gets load requests from its parent and replies with the results. */

import { createClient, type MemberAddress, type OperationType } from './operations.ts'
import { type LoadResult, runLoad } from './traffic/load-generator.ts'

export interface LoadRequest {
  readonly member: MemberAddress
  readonly type: OperationType
  readonly inFlight: number
  readonly warmMs: number
  readonly ms: number
  /** Index of the first entry to read. */
  readonly first: number
}

export type LoadReply = { readonly result: LoadResult } | { readonly error: string }

async function run ({ member, type, inFlight, warmMs, ms, first }: LoadRequest): Promise<LoadResult> {
  const { start, close } = await createClient(member, type, first)
  return await runLoad(start, inFlight, warmMs, ms).finally(close)
}

process.on('message', (message: unknown) => {
  void run(message as LoadRequest)
    .then((result): LoadReply => ({ result }), (error: unknown): LoadReply => ({ error: String(error) }))
    .then(reply => process.send?.(reply))
})
