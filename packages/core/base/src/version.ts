/** Compatibility and order of software versions. Pure. Source: semver.org 2.0.0, items 4, 8 and 11. */

/** The part that compatible versions share: the major number, and while that is 0 the minor number too. */
const compatiblePart = (version: string): string | null =>
  /^(?:0\.\d{1,9}|[1-9]\d{0,8})(?=\.\d)/.exec(version)?.[0] ?? null

/** Whether agents of two versions can be in one cluster. An invalid version is compatible with none. */
export function areCompatible(one: string, other: string): boolean {
  const line = compatiblePart(one)
  return line !== null && line === compatiblePart(other)
}

/** The three numbers. What follows them does not count: a release candidate has what its release has. */
const numbers = (version: string): readonly number[] =>
  (/^\d{1,9}\.\d{1,9}\.\d{1,9}/.exec(version)?.[0] ?? '0.0.0').split('.').map(Number)

/** Whether a version is older than a release. An invalid version is older than all. */
export function isOlder(version: string, release: string): boolean {
  const wanted = numbers(release)
  const differing = numbers(version)
    .map((number, at) => number - (wanted[at] ?? 0))
    .find(difference => difference !== 0)
  return differing !== undefined && differing < 0
}

/** The oldest release that can run beside this one, as a node or as a client. Data of any release still opens. */
export const OLDEST_NEIGHBOUR = '0.1.8'

/** What the owner of an older node can do. Every refusal of such a node ends with this text. */
export const WAYS_TO_UPGRADE =
  `upgrade to ${OLDEST_NEIGHBOUR} first, followed by hivemind pool refresh and hivemind upgrade finish; or, in a ` +
  'cluster without pools, stop all nodes and upgrade them at once'
