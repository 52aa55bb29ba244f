/** Channels that fail, and a notifier that has none. Pure. */
import type { Problem } from '@hivemind/role'
import type { Channel } from './config.ts'
import { problem } from './problem-types.ts'

interface ChannelState {
  /** Null if the channel is not set up; undefined while that is unknown. */
  readonly sender: object | null | undefined
  readonly refused: readonly string[]
  readonly failure: { readonly cause: string } | null
}

export function channelProblems(outboxes: ReadonlyArray<readonly [Channel, ChannelState]>): readonly Problem[] {
  const failures = outboxes.flatMap(([channel, { failure }]) =>
    failure === null ? [] : [problem('not-sent', `channel/${channel}`, { channel, why: failure.cause })]
  )
  for (const [channel, { refused, sender }] of outboxes)
    if (refused.length > 0 && sender) failures.push(problem('recipient-refused', `channel/${channel}`, refused))
  const isUnused = failures.length === 0 && outboxes.length > 0 && outboxes.every(([, one]) => one.sender === null)
  return isUnused ? [problem('no-channel', 'role/hivemind-notifier', {})] : failures
}
