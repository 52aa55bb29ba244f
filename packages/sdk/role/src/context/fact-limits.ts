/** Checks facts before they are published. The agent's feed accepts all facts of a publication or none. */
import { LIMITS, NAMES } from '@hivemind/base'

/** Which limit the facts of a topic exceed, or which name is invalid; null for none. */
export function factProblem (facts: Readonly<Record<string, unknown>>, kiB = 0): string | null {
  const bytesMax = Math.max(kiB * 1_024, LIMITS.feedBytesMax)
  return nameProblem(Object.keys(facts)) ?? limitProblem(facts, bytesMax / LIMITS.feedFactBytes, bytesMax)
}

/** Which limit observations exceed; null for none. Their names are ids of resources. */
export const observationProblem = (seen: Readonly<Record<string, unknown>>): string | null =>
  limitProblem(seen, LIMITS.observationsMax, LIMITS.observationsBytesMax)

function nameProblem (names: readonly string[]): string | null {
  const { pattern, expected } = NAMES.fact
  const name = names.find(name => !pattern.test(name))
  if (name === undefined) return null
  return `the fact is named ${JSON.stringify(name.slice(0, 80))}, expected ${expected}; no fact was published`
}

function limitProblem (facts: Readonly<Record<string, unknown>>, countMax: number, bytesMax: number): string | null {
  const rows = Object.entries(facts).map(([key, value]) => ({
    key,
    bytes: Buffer.byteLength(JSON.stringify(value) ?? '')
  }))
  const bytes = rows.reduce((sum, row) => sum + row.key.length + row.bytes, 0)
  const { feedValueBytesMax } = LIMITS
  const large = rows.find(row => row.bytes > feedValueBytesMax)
  if (large !== undefined) return `fact ${large.key} has ${large.bytes} bytes, expected at most ${feedValueBytesMax}`
  if (rows.length > countMax) return `${rows.length} facts, expected at most ${countMax}`
  return bytes <= bytesMax ? null : `facts of ${bytes} bytes, expected at most ${bytesMax}`
}
