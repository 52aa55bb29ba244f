/**
 * The faults of a channel that only a message would reveal again, as the log keeps them for the next holder. They are
 * resources of the kind of notices. Pure.
 */
import type { Channel, Config } from './config.ts'
import { FAULT_PREFIX, type NotifierView, type Sent } from './view.ts'

/** How a channel began to fail. Later tries leave it as it is, so they write nothing. */
export interface Outage {
  readonly cause: string
  /** In milliseconds since 1970. */
  readonly since: number
}

export interface Faults {
  readonly outage: Outage | null
  /** Recipients that did not get the last message, while others did. */
  readonly refused: readonly string[]
}

const CAUSE_MAX = 1_000

/** The definitions of the resources, by their names. */
export function faultRows(channel: Channel, { outage, refused }: Faults): ReadonlyArray<readonly [string, Sent]> {
  const row = (type: string, { cause, since }: Outage): readonly [string, Sent] => [
    `${FAULT_PREFIX}${channel}-${type}`,
    {
      channel,
      role: 'hivemind-notifier',
      type,
      object: `channel/${channel}`,
      severity: 'info',
      cause: cause.slice(0, CAUSE_MAX).toWellFormed(),
      since,
      nodes: []
    }
  ]
  return [
    ...(outage === null ? [] : [row('not-sent', outage)]),
    ...(refused.length === 0 ? [] : [row('recipient-refused', { cause: refused.join(' '), since: 0 })])
  ]
}

export function readFaults(channel: Channel, { faults }: NotifierView, { mail }: Config): Faults {
  const find = (type: string): Sent | undefined =>
    faults.find(({ definition }) => definition.channel === channel && definition.type === type)?.definition
  const outage = find('not-sent')
  const refused = find('recipient-refused')?.cause.split(' ') ?? []
  return {
    outage: outage === undefined ? null : { cause: outage.cause, since: outage.since },
    refused: refused.filter(one => mail?.to.includes(one))
  }
}
