/** An admin's acknowledgement of a problem. It is a resource, so every release keeps it. Pure. */

export const ACKNOWLEDGEMENT_KIND = 'hivemind-acknowledgement'

/** Its definition: the problem as it was when the admin saw it. */
export interface Acknowledgement {
  readonly role: string
  readonly type: string
  readonly object: string
  readonly severity: 'critical' | 'warning'
  readonly nodes: readonly string[]
  readonly nodeCount: number
  /** How long it lasts at most, from the last change of the resource. */
  readonly forMs: number
  readonly reason: string
}

/** @returns null for a definition that somebody wrote by hand, and that is no acknowledgement */
export function readAcknowledgement (definition: Readonly<Record<string, unknown>>): Acknowledgement | null {
  const { role, type, object, severity, nodes, nodeCount, forMs, reason } = definition
  const isValid =
    Array.isArray(nodes) &&
    [role, type, object, reason, ...nodes].every(one => typeof one === 'string') &&
    (severity === 'critical' || severity === 'warning') &&
    [nodeCount, forMs].every(Number.isSafeInteger)
  return isValid ? (definition as unknown as Acknowledgement) : null
}
