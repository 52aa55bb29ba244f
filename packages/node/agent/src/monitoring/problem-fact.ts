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

/** Encode the most urgent problems. If some do not fit, one more problem says how many are left out. */
export function encodeProblems (node: string, problems: readonly NodeProblem[]): Uint8Array {
  const sorted = problems.toSorted(byUrgency)
  for (let count = Math.min(sorted.length, PROBLEMS_MAX - 1); ; count = Math.floor(count * 0.75)) {
    const more = sorted.slice(count, count + 1).map(({ severity, since }): NodeProblem => ({
      ...finding('more-problems', `node/${node}`, { owner: `node ${node}`, count: sorted.length - count, severity }),
      since
    }))
    const text = Buffer.from(JSON.stringify([...sorted.slice(0, count), ...more]))
    const bytes = brotliCompressSync(text, { params: { [constants.BROTLI_PARAM_QUALITY]: 5 } })
    if (bytes.length <= FACT_BYTES_MAX && text.length <= TEXT_BYTES_MAX) return new Uint8Array(bytes)
  }
}
