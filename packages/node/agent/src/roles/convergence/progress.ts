/** What this node answers when it is asked how far it has followed the cluster. */
import { fenceOf } from '@hivemind/control'
import type { Kernel } from '@hivemind/kernel'
import type { FeedVersion, HeldRoleProgress, NodeProgress } from '@hivemind/role/protocol'
import { SerialQueue } from '@hivemind/system'
import { SERVICES_TOPIC as TOPIC } from '../../facts/topics.ts'

/** What the roles have got is read before they are asked, and what they have published afterwards. */
export async function progressOf(
  kernel: Kernel,
  askRoles: () => Promise<readonly HeldRoleProgress[]>
): Promise<NodeProgress> {
  const { control, topics, self } = kernel
  const { appliedIndex } = control
  const held = [...control.roles.values()].filter(({ id }) => fenceOf(control, id, self) !== null)
  const stored = held.some(({ watches }) => watches.feeds?.includes(TOPIC))
    ? [...(topics.get(TOPIC)?.stored ?? [])]
    : null
  const received = stored && Object.fromEntries(stored.map(([origin, { contents }]) => [origin, versionOf(contents)]))
  const roles = await askRoles()
  const own = held.some(({ publishes }) => publishes?.includes(TOPIC)) ? topics.get(TOPIC)?.own : undefined
  return { appliedIndex, received, roles, published: own === undefined || own.seq === 0 ? null : versionOf(own) }
}

const versionOf = ({ boot, seq }: { readonly boot: number; readonly seq: number }): FeedVersion => [boot, seq]

/**
 * Let any number of callers share a question, which is asked once at a time. A caller never gets the answer to a
 * question that was asked before its call, because that answer may be older than its change.
 */
export function sharedQuestion<Answer>(ask: () => Promise<Answer>): () => Promise<Answer> {
  const questions = new SerialQueue()
  let next: Promise<Answer> | null = null
  return () => {
    next ??= questions.run(() => {
      next = null
      return ask()
    })
    return next
  }
}
