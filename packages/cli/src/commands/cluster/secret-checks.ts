/** Whether one recovery key, the latest, restores all secrets. */
import type { Secret } from '@hivemind/api'
import type { Row } from './checks.ts'

/** @returns no row for a cluster without secrets */
export function secretRows (secrets: ReadonlyArray<Pick<Secret, 'readable' | 'needsOldKey'>>): readonly Row[] {
  if (secrets.length === 0) return []
  const old = secrets.filter(({ needsOldKey }) => needsOldKey === true).length
  const lost = secrets.filter(({ readable }) => readable === false).length
  const findings = [
    ...old === 0 ? [] : [`a rotation is unfinished: ${old} of ${secrets.length} need an older key`],
    ...lost === 0 ? [] : [`the key of ${lost} is lost`]
  ]
  if (findings.length === 0) return [['secrets', 'ok', `${secrets.length}, and no unfinished rotation`]]
  return [['secrets', 'warning', findings.join('; '), lost > 0
    ? 'Give their recovery key to hivemind secret unlock, or set them again; hivemind secret list names them.'
    : 'A backup needs both recovery keys now. If this lasts for a minute, run: hivemind secret rotate.']]
}
