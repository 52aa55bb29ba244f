/** Error for writes on a leader whose disk is full. */
import type { ErrorDetails } from '@hivemind/base'
import type { NodeView, Request } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'

/** @returns null when the disk has space, or when another node is the leader and can accept the write */
export function diskFullError (request: Request, wal: Pick<Wal, 'full'>, view: () => NodeView): ErrorDetails | null {
  const full = wal.full()
  if (full === null || (request.type !== 'propose' && request.type !== 'admit')) return null
  const { leader, self } = view()
  return leader === null || leader.id === self ? full.details : null
}
