/** Shows the clients of the demo. */
import { formatDuration, paint, type Style } from '@hivemind/command/output'
import type { ClientFigures } from './ssh-clients.ts'

export function clientsText ({ arrived, connected, refused, cut, longestWaitMs }: ClientFigures, style: Style): string {
  const bad = paint(style, refused + cut > 0 ? 'red' : 'green', `${refused} refused, ${cut} cut`)
  return `ssh clients: ${arrived} came, ${connected} connected, ${bad}; longest wait ${formatDuration(longestWaitMs)}`
}
