/** Log entries as lines of text. */
import type { LogRow } from '@hivemind/api'
import { paint, printable, type Style, sign } from '@hivemind/command/output'

const TYPE_WIDTH = 20

/** `    812  12:03:04  user.created          {"name":"ada"}`. The payload is truncated on a terminal. */
export function rowText (row: LogRow, style: Style): string {
  const at = row.at === null ? '-' : style.width === null ? row.at : row.at.slice(11, 19)
  const head = `${String(row.index).padStart(7)}  ${at.padEnd(style.width === null ? 24 : 8)}  `
  const type = printable(row.type).padEnd(TYPE_WIDTH)
  const payload = printable(row.payload === undefined || row.payload === null ? '' : JSON.stringify(row.payload))
  const width = style.width ?? Number.POSITIVE_INFINITY
  const room = Math.max(10, width - head.length - type.length - 2)
  const end = sign(style, 'ellipsis')
  const shown = payload.length <= room ? payload : payload.slice(0, Math.max(0, room - end.length)) + end
  return `${paint(style, 'dim', head)}${paint(style, row.kind === 'event' ? 'cyan' : null, type)}  ${shown}`.trimEnd()
}
