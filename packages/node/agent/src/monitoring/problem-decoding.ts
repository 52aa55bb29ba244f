/** Reads the problems that a node or role reports. It is loaded on demand, because its schemas take memory. */
import { brotliDecompressSync } from 'node:zlib'
import { parseNodeProblems } from '@hivemind/role/protocol'
import type { NodeProblem } from './finding.ts'
import { PROBLEMS_MAX, TEXT_BYTES_MAX } from './problem-fact.ts'
import { finding } from './problem-types/index.ts'

/** Each version of a fact is unpacked once. */
const decoded = new WeakMap<Uint8Array, readonly NodeProblem[]>()

/** Read entry by entry, so that an invalid one hides no other. @throws unless `sent` is a list */
export function validEntries<Entry>(
  sent: unknown,
  parse: (list: unknown) => readonly Entry[]
): { readonly valid: readonly Entry[]; readonly invalid: readonly unknown[] } {
  if (!Array.isArray(sent)) throw new Error('its report is not a list')
  const valid: Entry[] = []
  const invalid: unknown[] = []
  for (const entry of sent.slice(0, PROBLEMS_MAX)) {
    try {
      valid.push(...parse([entry]))
    } catch {
      invalid.push(entry)
    }
  }
  return { valid, invalid }
}

/** What cannot be read becomes one more problem, which begins at `now`. */
export function decodeProblems(fact: Uint8Array, node: string, now: number): readonly NodeProblem[] {
  const problems = decoded.get(fact) ?? unpack(fact, node, now)
  decoded.set(fact, problems)
  return problems
}

function unpack(fact: Uint8Array, node: string, since: number): readonly NodeProblem[] {
  const unknown = (part: string): NodeProblem => ({
    ...finding('problems-unknown', `node/${node}`, { node, why: `${part} cannot be read` }),
    since
  })
  try {
    const text = String(brotliDecompressSync(fact, { maxOutputLength: TEXT_BYTES_MAX }))
    const { valid, invalid } = validEntries(JSON.parse(text), parseNodeProblems)
    return invalid.length === 0 ? valid : [...valid, unknown('a part of its report')]
  } catch {
    return [unknown('its report')]
  }
}
