/** Channels that fail, and a notifier that has none. Pure. */
import type { Problem } from '@hivemind/role'
import type { Send } from './channels.ts'
import { type Channel, SECRETS } from './config.ts'

interface ChannelState {
  /** Null if the channel is not set up; undefined while that is unknown. */
  readonly send: Send | null | undefined
  readonly refused: readonly string[]
  readonly failure: { readonly cause: string } | null
}

export function channelProblems (outboxes: ReadonlyArray<readonly [Channel, ChannelState]>): readonly Problem[] {
  const failures = outboxes.flatMap(([channel, { failure }]): Problem[] => failure === null ? [] : [{
    type: 'not-sent', object: `channel/${channel}`, severity: 'warning',
    cause: `notices cannot be sent by ${channel}: ${failure.cause}`,
    remedy: `Correct the secret ${SECRETS[channel]} or the settings, and try it: hivemind notice test`
  }])
  for (const [channel, { refused }] of outboxes.filter(([, { refused, send }]) => refused.length > 0 && send)) {
    failures.push({
      type: 'recipient-refused', object: `channel/${channel}`, severity: 'warning',
      cause: `the mail server refuses ${refused.join(', ')}`,
      remedy: 'Correct the setting mail: hivemind role update hivemind-notifier --set mail=JSON'
    })
  }
  const isUnused = failures.length === 0 && outboxes.length > 0 && outboxes.every(([, one]) => one.send === null)
  return !isUnused ? failures : [{
    type: 'no-channel', object: 'role/hivemind-notifier', severity: 'warning',
    cause: 'no notices are sent, since neither a web hook nor mail is set up',
    remedy: `Set the URL of a web hook: hivemind secret set ${SECRETS.webhook} --roles hivemind-notifier`
  }]
}
