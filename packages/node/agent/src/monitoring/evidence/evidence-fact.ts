/** The evidence that a node lacks, as one of its host facts. The fact is absent while it lacks none. Pure. */
import type { StoredContents } from '@hivemind/feed'

export const EVIDENCE_FACT = 'evidence'

export interface MissingEvidence {
  /** What has not worked yet since the agent started; empty once everything has. */
  readonly waitsFor: string
  /** For each role that fails or does not get ready, the log index that it has last reconciled. */
  readonly behind: Readonly<Record<string, number>>
  /** The fact, or a part of it, has another form. So more may be missing. */
  readonly isUnreadable?: true
}

const NOTHING: MissingEvidence = { waitsFor: '', behind: {} }
const TEXT_MAX = 300

export const encodeEvidence = ({ waitsFor, behind }: MissingEvidence): Uint8Array | null =>
  waitsFor === '' && Object.keys(behind).length === 0
    ? null
    : new TextEncoder().encode(JSON.stringify({ waitsFor: waitsFor.slice(0, TEXT_MAX), behind }))

/** Another node has written the fact, so what has another form is left out, and noted. */
export function decodeEvidence(facts: StoredContents['contents']['facts']): MissingEvidence {
  const fact = facts.find(({ key }) => key === EVIDENCE_FACT)?.value ?? null
  if (fact === null) return NOTHING
  try {
    const { waitsFor, behind } = JSON.parse(new TextDecoder().decode(fact)) as MissingEvidence
    const valid = Object.entries(behind).filter(([, index]) => Number.isSafeInteger(index))
    return {
      waitsFor: waitsFor.slice(0, TEXT_MAX).replace(/\p{C}/gu, ' '),
      behind: Object.fromEntries(valid),
      ...(valid.length < Object.keys(behind).length && { isUnreadable: true })
    }
  } catch {
    return { ...NOTHING, isUnreadable: true }
  }
}
