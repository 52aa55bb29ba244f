/** A message of a role as `role logs` and `role dev` print it. */
import type { RoleMessage } from '@hivemind/api'

export function roleMessageLines({ level, text, isError }: RoleMessage): readonly string[] {
  const label = isError === true ? 'error: ' : level === 'warn' ? 'warning: ' : ''
  return `${label}${text}`.split('\n')
}
