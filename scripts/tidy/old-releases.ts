/** Keeps code for releases before the oldest neighbour out of the source, except where it reads stored data. Pure. */
import { isOlder, OLDEST_NEIGHBOUR } from '@hivemind/base'
import type { Problem, Source } from './source.ts'

const SOURCE = /^packages\/[^/]+\/[^/]+\/src\//
/** A release in quotes, other than the field `sdk` of a stored manifest. */
const RELEASE = /(?<!\bsdk\b.*)['"`](0\.1\.\d+)['"`]/g
/** The rules of the log replay old entries, and simulated nodes have the versions that these rules ask for. */
const OF_STORED_DATA = /\/stored\.ts$|^packages\/(core\/control|tools\/sim)\//

export function oldReleaseProblems({ path, text }: Pick<Source, 'path' | 'text'>): Problem[] {
  if (path.endsWith('/compat.ts')) return [{ path, line: 0, reason: 'use stored.ts or previous.ts' }]
  if (!SOURCE.test(path) || OF_STORED_DATA.test(path)) return []
  return [...text.matchAll(RELEASE)]
    .filter(([, release = '']) => isOlder(release, OLDEST_NEIGHBOUR))
    .map(({ 1: release, index }) => ({
      path,
      line: text.slice(0, index).split('\n').length,
      reason: `no neighbour runs ${release}: delete this, or move it to stored.ts if it reads stored data`
    }))
}
