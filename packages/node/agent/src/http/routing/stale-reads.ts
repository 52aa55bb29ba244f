/** A read that began while the node was stale stays stale, even if the node catches up before the answer is ready. */
import type { Meta } from '@hivemind/api'
import { metaOf } from '../../status/status.ts'
import type { Service } from '../call/call.ts'

/** @returns the answer of `read`, with the earlier `meta` if its own would describe a better state than was read */
export async function readWithAge(service: Service, read: () => unknown): Promise<unknown> {
  const before = metaOf(service)
  const answer = await read()
  if (!before.stale) return answer
  const { meta } = (answer ?? {}) as { readonly meta?: Meta }
  const hasImproved = meta?.consistency === 'stale' && (!meta.stale || before.leader === null)
  return hasImproved ? { ...(answer as object), meta: before } : answer
}
