/** Reads the fact with a node's problems. It is loaded on demand, because its schemas take memory. */
import { brotliDecompressSync } from 'node:zlib'
import { parseNodeProblems } from '@hivemind/role/protocol'
import type { NodeProblem } from './finding.ts'
import { PROBLEMS_MAX, TEXT_BYTES_MAX } from './problem-fact.ts'

/** Each version of a fact is unpacked once. */
const decoded = new WeakMap<Uint8Array, readonly NodeProblem[]>()

/** Returns no problems for a fact that cannot be read: another release may use another form. */
export function decodeProblems (fact: Uint8Array): readonly NodeProblem[] {
  let problems = decoded.get(fact)
  try {
    problems ??= parseNodeProblems(JSON.parse(String(brotliDecompressSync(fact, { maxOutputLength: TEXT_BYTES_MAX }))))
      .slice(0, PROBLEMS_MAX)
  } catch { problems = [] }
  decoded.set(fact, problems)
  return problems
}
