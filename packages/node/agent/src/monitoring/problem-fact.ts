/**
 * The problems of a node as one of its host facts, which all voters store. It is compressed, since a node's facts have
 * 32 KiB together and the texts of problems repeat.
 *
 * This file is loaded at the start, so that an agent which can open no more files can still say so.
 */
import { brotliCompressSync, constants } from 'node:zlib'
import { byUrgency, type NodeProblem } from './finding.ts'
import { finding } from './problem-types/index.ts'

const FACT_BYTES_MAX = 4 * 1024
export const PROBLEMS_MAX = 200
/** Limits the decompressed size, so that a compromised node cannot exhaust the memory of a voter. */
export const TEXT_BYTES_MAX = 256 * 1024
/** Voters cut a longer remedy unless it has steps. */
const PLAIN_REMEDY_MAX = 400

/**
 * Encode the most urgent problems. If they do not fit, steps go first, because a problem that is left out sends no
 * notice. If some still do not fit, one more problem says how many.
 */
export function encodeProblems(node: string, problems: readonly NodeProblem[]): Uint8Array {
  const sorted = problems.toSorted(byUrgency)
  const whole = sorted.length < PROBLEMS_MAX ? packed(sorted) : null
  if (whole !== null) return whole
  const plain = sorted.map(({ steps, ...one }) => (one.remedy.length > PLAIN_REMEDY_MAX ? { ...one, steps } : one))
  for (let count = Math.min(sorted.length, PROBLEMS_MAX - 1); ; count = Math.floor(count * 0.75)) {
    const more = sorted.slice(count, count + 1).map(
      ({ severity, since }): NodeProblem => ({
        ...finding('more-problems', `node/${node}`, { owner: `node ${node}`, count: sorted.length - count, severity }),
        since
      })
    )
    const bytes = packed([...plain.slice(0, count), ...more])
    if (bytes !== null) return bytes
  }
}

/** @returns null if they do not fit */
function packed(problems: readonly NodeProblem[]): Uint8Array | null {
  const text = Buffer.from(JSON.stringify(problems))
  const bytes = brotliCompressSync(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } })
  return bytes.length <= FACT_BYTES_MAX && text.length <= TEXT_BYTES_MAX ? new Uint8Array(bytes) : null
}
