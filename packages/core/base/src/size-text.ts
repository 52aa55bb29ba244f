/** Writes sizes as text that `parseSize` reads. Pure. */

const PREFIXES = ['', 'K', 'M', 'G', 'T'] as const

const powerOf = (bytes: number, base: number): number =>
  Math.max(
    0,
    PREFIXES.findLastIndex((_, power) => Math.abs(bytes) >= base ** power)
  )

/** `84.2 MiB`: for memory and disks. */
export function formatSize(bytes: number): string {
  const power = powerOf(bytes, 1_024)
  return power === 0 ? `${bytes} B` : `${(bytes / 1_024 ** power).toFixed(1)} ${PREFIXES[power]}iB`
}

/** `88.3MB`: for traffic, which is sold in powers of ten. */
export function formatDecimalSize(bytes: number): string {
  const power = powerOf(bytes, 1_000)
  return `${Number((bytes / 1_000 ** power).toPrecision(3))}${PREFIXES[power]}B`
}

/** `50GB` or `16MiB`, in the largest unit that needs no rounding: for text that is read again. */
export function formatExactSize(bytes: number): string {
  for (let power = PREFIXES.length - 1; power > 0 && bytes > 0; power--) {
    if (bytes % 1_024 ** power === 0) return `${bytes / 1_024 ** power}${PREFIXES[power]}iB`
    if (bytes % 1_000 ** power === 0) return `${bytes / 1_000 ** power}${PREFIXES[power]}B`
  }
  return `${bytes}B`
}
