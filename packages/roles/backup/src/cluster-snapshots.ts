/** The tags of the cluster's own snapshots, which order them for a restore that has no log yet. Pure. */
import type { Snapshot } from '@hivemind/system/restic'
import type { Target } from './target.ts'

export const writerTag = ({ writer }: Target): string => `lineage=${writer}`

/** @param index - an index of the log that grows from each backup to the next */
export const indexTag = (index: number): string => `index=${index}`

const tagOf = ({ tags }: Snapshot, name: string): string | undefined =>
  tags.find(tag => tag.startsWith(`${name}=`))?.slice(name.length + 1)

/** Within a lineage the log's index decides, because a clock may have been wrong. Lineages have only their times. */
export function newestFirst(snapshots: readonly Snapshot[]): Snapshot[] {
  const indexOf = (snapshot: Snapshot): number => Number(tagOf(snapshot, 'index') ?? 0)
  return [...Map.groupBy(snapshots, one => tagOf(one, 'lineage')).values()]
    .map(lineage => lineage.sort((one, other) => indexOf(other) - indexOf(one) || other.at - one.at))
    .sort(([one], [other]) => (other?.at ?? 0) - (one?.at ?? 0))
    .flat()
}
