/** What a copy has done. All its lists together must fit into one message, so they are cut short. Pure. */

const LEFT_OUT_MAX = { entries: 20, length: 400 } as const
const SAMPLE_MAX = { entries: 8, length: 200 } as const

export interface Sample {
  count: number
  /** Each begins with a path below the copy. */
  readonly first: string[]
}

/** Each sample is absent while it is empty. */
export interface Copied {
  files: number
  bytes: number
  leftOutCount: number
  /** The first entries that were left out, by their paths below the source. */
  readonly leftOut: Array<{ readonly path: string; readonly why: string }>
  /** The entries that have lost something, such as an ACL. */
  dropped?: Sample
  /** If the copy has overwritten files: what the destination still has although the source lacks it. */
  leftBehind?: Sample
  deleted?: Sample
  /** On the user's own machine: the new links that may point outside the copy. */
  outwardLinks?: Sample
  /** Where a folder has landed, if that is in a folder of the same name. */
  nestedAt?: string
}

type SampleName = 'dropped' | 'leftBehind' | 'deleted' | 'outwardLinks'

export function noteLeftOut(result: Copied, path: string, why: string): void {
  if (++result.leftOutCount <= LEFT_OUT_MAX.entries)
    result.leftOut.push({ path: path.slice(0, LEFT_OUT_MAX.length).toWellFormed(), why })
}

export function noteIn(result: Copied, list: SampleName, text: string): void {
  const sample = result[list] ?? { count: 0, first: [] }
  result[list] = sample
  // Control characters would take six bytes each in the message.
  const short = (): string =>
    text
      .slice(0, SAMPLE_MAX.length)
      .toWellFormed()
      .replace(/\p{Cc}/gu, '?')
  if (++sample.count <= SAMPLE_MAX.entries) sample.first.push(short())
}
