/** Log entries as lines of text. */
import type { FollowStatus, LogRow } from '@hivemind/api'
import { formatDuration, paint, printable, type Style, sign } from '@hivemind/command/output'

const TYPE_WIDTH = 20
/** The form of the cluster's own types, such as `member-removed`. It also covers those of later releases. */
const ENTRY_TYPE = /^(?:[a-z]+(?:-[a-z]+)+|undecodable)$/i

/** An appended event may have any type, so one that could be mistaken for a decision of the cluster is marked. */
export const typeText = ({ kind, type }: Pick<LogRow, 'kind' | 'type'>): string =>
  kind === 'event' && ENTRY_TYPE.test(type) ? `${type} (event)` : type

/** `    812  12:03:04  user.created          {"name":"ada"}`. The payload is truncated on a terminal. */
export function rowText(row: LogRow, style: Style): string {
  const at = row.at === null ? '-' : style.width === null ? row.at : row.at.slice(11, 19)
  const head = `${String(row.index).padStart(7)}  ${at.padEnd(style.width === null ? 24 : 8)}  `
  // After an upgrade, the outcome of every old entry is unknown, which would only be noise in a list.
  const mark = row.outcome === 'refused' || row.outcome === 'repeated' ? ` (${row.outcome})` : ''
  const type = (printable(typeText(row)) + mark).padEnd(TYPE_WIDTH)
  const payload = printable(row.payload === undefined || row.payload === null ? '' : JSON.stringify(row.payload))
  const width = style.width ?? Number.POSITIVE_INFINITY
  const room = Math.max(10, width - head.length - type.length - 2)
  const end = sign(style, 'ellipsis')
  const shown = payload.length <= room ? payload : payload.slice(0, Math.max(0, room - end.length)) + end
  return `${paint(style, 'dim', head)}${paint(style, row.kind === 'event' ? 'cyan' : null, type)}  ${shown}`.trimEnd()
}

/** The line for stderr when the node of a follower is cut off or behind, or is back. */
export function contactText({ stale, ageMs, behind }: FollowStatus): string {
  if (!stale) return '(this node is in contact with a leader again)\n'
  const age = formatDuration(ageMs)
  const reason =
    behind === true ? `this node is ${age} behind the leader` : `this node's last contact with a leader was ${age} ago`
  return `(new entries may be missing: ${reason})\n`
}
