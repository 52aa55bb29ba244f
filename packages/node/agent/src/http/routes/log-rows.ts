/** Log entries as rows of the API. */
import type { LogRow } from '@hivemind/api'
import { type Envelope, eventIn } from '@hivemind/control'
import type { LogRow as Stored } from '../local-node.ts'
import { timeText } from '../service.ts'

/** An event of a client is shown under its own name with its own payload, every other entry as it is in the log. */
export function rowOf ({ index, term, epoch, kind, hash, envelope }: Stored): LogRow {
  const place = { index, term, epoch }
  if (envelope === null) {
    const [shown, type] =
      kind === 'noop'
        ? ['noop', 'leader-elected'] as const
        : [kind === 'configuration' ? kind : 'decision', 'undecodable'] as const
    return { ...place, kind: shown, type, payload: null, hash, at: null, txid: null, actor: null, reason: '' }
  }
  const { at, txid, actor, cause, reason } = envelope
  const why = { ...cause === '' ? {} : { cause }, reason }
  return { ...place, ...payloadOf(kind, envelope), hash, at: timeText(at), txid, actor, ...why }
}

function payloadOf (kind: Stored['kind'], { type, body }: Envelope): Pick<LogRow, 'kind' | 'type' | 'payload'> {
  if (kind === 'noop') return { kind: 'noop', type: 'leader-elected', payload: null }
  if (kind === 'configuration') return { kind: 'configuration', type, payload: body }
  const found = eventIn({ type, body })
  if (found !== null) return { kind: 'event', type: found.event, payload: found.payload }
  return {
    kind: 'decision',
    type,
    payload: type === 'token-created' || type === 'join-requested' ? withoutSecrets(body) : body
  }
}

/** The hash of a token's secret is enough to use the token, so readers of the log must not see it. */
function withoutSecrets (body: unknown): unknown {
  return JSON.parse(JSON.stringify(body, (key, value: unknown) => key === 'secretHash' ? '(hidden)' : value)) as unknown
}
