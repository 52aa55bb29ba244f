/** The escapes from containers that are known for a runc. Pure. See https://github.com/opencontainers/runc/security */

/** Each entry has the first fixed release of each line. CVE-2026-41579 is absent, because `bundle.ts` prevents it. */
const ESCAPES = [
  { names: ['CVE-2024-21626'], fixedIn: ['1.1.12'] },
  { names: ['CVE-2025-31133', 'CVE-2025-52565', 'CVE-2025-52881'], fixedIn: ['1.2.8', '1.3.3', '1.4.0-rc.3'] }
] as const

/** Numbers that sort as the releases do. Debian writes `1.1.5+ds1` and `1.0.0~rc93`. */
function parseVersion (version: string): readonly number[] {
  const [, major, minor, patch, candidate] = /^(\d+)\.(\d+)\.(\d+)(?:[-~]rc\.?(\d+))?/.exec(version) ?? []
  return [major ?? 0, minor ?? 0, patch ?? 0, candidate ?? Number.MAX_SAFE_INTEGER].map(Number)
}

const compare = (one: readonly number[], other: readonly number[]): number =>
  one.map((part, index) => part - (other[index] ?? 0)).find(difference => difference !== 0) ?? 0

function hasFix (version: string, fixedIn: readonly string[]): boolean {
  const own = parseVersion(version)
  const fix = fixedIn.map(parseVersion).findLast(one => compare(one.slice(0, 2), own) <= 0)
  return fix !== undefined && compare(own, fix) >= 0
}

/** @param changelog - that of runc's package, because distributions backport fixes without changing the version */
export const escapesOf = (version: string, changelog = ''): string[] => ESCAPES
  .flatMap(({ names, fixedIn }) => hasFix(version, fixedIn) ? [] : names)
  .filter(name => !changelog.includes(name))
