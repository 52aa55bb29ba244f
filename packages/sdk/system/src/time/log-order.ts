/** Puts the lines of several logs in the order of their times. A node does that, and then the command line. */

/** A time of RFC 3339 in UTC and with nanoseconds, so that times compare as texts. @returns empty if it is invalid */
export function logTime(text: string): string {
  const [, seconds, fraction = '', zone] = /^(\d{4}-\d\d-\d\dT[\d:]{8})(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/.exec(text) ?? []
  const utc: string | null = new Date(`${seconds}${zone}`).toJSON()
  return utc === null ? '' : `${utc.slice(0, 19)}.${fraction.padEnd(9, '0').slice(0, 9)}Z`
}

interface TimedLines<Line> {
  /** No line is earlier than this. The source is not read before then, so a week of short jobs needs little memory. */
  readonly from: string
  readonly lines: AsyncIterator<Line, void>
}

/** Merge lines by their time. Those of one source keep their order, even if its clock was set back. */
export async function* mergeByTime<Line extends { readonly time: string }>(
  sources: ReadonlyArray<TimedLines<Line>>
): AsyncGenerator<Line, void, void> {
  interface Head {
    readonly time: string
    readonly line?: Line
    readonly lines: AsyncIterator<Line, void>
  }
  // The list is sorted with the earliest head last.
  const heads: Head[] = sources
    .map(({ from, lines }) => ({ time: from, lines }))
    .sort((one, other) => Number(one.time > other.time) - Number(one.time < other.time))
    .reverse()
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    if (head.line !== undefined) yield head.line
    const next = await head.lines.next()
    if (next.done === true) continue
    const { time } = next.value
    heads.splice(heads.findLastIndex(other => other.time >= time) + 1, 0, { time, line: next.value, lines: head.lines })
  }
}
