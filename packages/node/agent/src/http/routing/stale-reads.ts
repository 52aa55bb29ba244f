/** A read that began while the node was stale stays stale, even if the node catches up before the answer is ready. */
import type { Meta } from '@hivemind/api'
import { metaOf } from '../../status/status.ts'
import type { Service } from '../call/call.ts'

/** @returns the answer of `read`, with the earlier `meta` if its own would call old data current */
export async function readWithAge(service: Service, read: () => unknown): Promise<unknown> {
  const before = metaOf(service)
  const answer = await read()
  if (!before.stale) return answer
  const { meta } = (answer ?? {}) as { readonly meta?: Meta }
  return meta?.consistency === 'stale' && !meta.stale ? { ...(answer as object), meta: before } : answer
}
