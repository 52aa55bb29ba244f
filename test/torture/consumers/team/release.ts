/** The releases of `billing` that the team writes, as edits of the example's source. Pure. */

export interface Release {
  readonly version: string
  readonly consumer: string
  readonly sql: keyof typeof VALUES
}

/** Right amounts are even, so the team can find the wrong ones in its table. */
const VALUES = {
  right: 'VALUES ($1, $2, $3)',
  failing: 'VALUES ($1, $2, $3::bigint / 0)',
  overcharging: 'VALUES ($1, $2, $3::bigint + 1)'
} as const

export const IS_OVERCHARGED = 'cents % 2 = 1'
export const FIRST_RELEASE: Release = { version: '1.0.0', consumer: 'usage', sql: 'right' }

const partsOf = ({ version, consumer, sql }: Release): string[] => [
  `version: '${version}'`,
  `${consumer}: inPostgres(`,
  VALUES[sql]
]

/** @throws {Error} if the example no longer has a part that releases change */
export function sourceOf(example: string, release: Release): string {
  const edited = partsOf(release)
  return partsOf(FIRST_RELEASE).reduce((source, part, at) => {
    if (!source.includes(part)) throw new Error(`the example of billing lacks "${part}"`)
    return source.replace(part, () => edited[at] ?? part)
  }, example)
}
