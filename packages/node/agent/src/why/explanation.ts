/** The whole answer about one object: what is wrong now, the changes that led there, and what was wrong before. */
import type { Cause, EndedProblem, Explanation } from '@hivemind/api'
import { authorOf, type Entry, type History } from '../history/history.ts'
import { objectOf } from '../monitoring/causes/definitions.ts'
import { type DependencyGraph, subjectOf } from '../monitoring/causes/graph.ts'
import { type Diagnosis, diagnose, type Suspect } from '../monitoring/causes/ranking.ts'
import { timeText } from '../os/time.ts'
import { type Clock, storiesFrom, storiesOf } from './stories.ts'
import type { Subject } from './subjects.ts'

/** `alike` limits the causes of one type, so that a hundred failing replicas leave room for the rest. */
const SHOWN_MAX = { causes: 12, alike: 3, ended: 5 } as const
/** Dependencies whose changes are read, and changes of each. */
const READ_MAX = { objects: 50, changes: 8 } as const
/** How long before a problem a change may have led to it, and how far the clocks of two nodes may differ. */
const LEAD_MS = { before: 3_600_000, after: 2_000 } as const

export interface Sources {
  readonly history: History
  readonly graph: DependencyGraph
  /** The latest first. */
  readonly ended: readonly EndedProblem[]
  readonly clock: Clock
}

export async function explain(subject: Subject, sources: Sources): Promise<Explanation> {
  const { history, graph, ended, clock } = sources
  const { kind, name, exists, isSuperseded = false } = subject
  const diagnosis = isSuperseded ? { suspects: [], objects: [] } : diagnose(objectOf(subject), graph)
  const { stories, notes } = await storiesOf(subject, history, clock)
  const told = new Set(stories.flatMap(({ steps }) => steps[0]?.index ?? []))
  const leads = (await leadsOf(diagnosis, sources)).filter(({ index }) => !told.has(index))
  const causes = causesOf(diagnosis.suspects)
  const more = diagnosis.suspects.length - causes.length
  const objects = new Set(diagnosis.objects)
  return {
    object: `${kind}/${name}`,
    exists,
    causes,
    leads: await storiesFrom(leads, history, clock),
    stories,
    ended: ended.filter(({ object }) => objects.has(subjectOf(object))).slice(0, SHOWN_MAX.ended),
    notes: [...(more > 0 ? [`${more} more problems are not shown. To list all: hivemind problems.`] : []), ...notes]
  }
}

function causesOf(suspects: readonly Suspect[]): Cause[] {
  const alike = Map.groupBy(suspects, ({ type }) => type)
  return suspects
    .filter(one => alike.get(one.type)?.slice(0, SHOWN_MAX.alike).includes(one))
    .slice(0, SHOWN_MAX.causes)
    .map(({ object, type, severity, cause, remedy, steps, since, nodes, nodeCount, path }) => ({
      object,
      type,
      severity,
      cause,
      remedy,
      ...(steps && { steps }),
      ...(since !== undefined && { since: timeText(since) }),
      ...(nodes !== undefined && { nodes: [...nodes], nodeCount }),
      path: [...path]
    }))
}

/**
 * The changes that may have led to the fault: the last change of the most likely cause, and the last change that a
 * person made to any dependency before the fault began.
 */
async function leadsOf({ suspects: [first], objects }: Diagnosis, { history, graph }: Sources): Promise<Entry[]> {
  if (first === undefined) return []
  const { since } = first
  const changesOf = async (object: string): Promise<readonly Entry[]> =>
    (await history.about(graph.keyOf(object), READ_MAX.changes)).filter(
      ({ at }) => since === undefined || (at >= since - LEAD_MS.before && at <= since + LEAD_MS.after)
    )
  // The log has nothing about the silence of a node, and the object's own changes are told as its stories.
  const [deepest] = first.type === 'silent' || first.path.length === 1 ? [] : await changesOf(first.object)
  const others = await Promise.all(objects.slice(1, READ_MAX.objects).map(changesOf))
  const [ordered] = others
    .flat()
    .filter(entry => authorOf(entry).isPerson && entry.index > (deepest?.index ?? 0))
    .sort((one, other) => other.index - one.index)
  // A fault of the type `halted` has no start time. If its object has no entries either, the order to halt is in an
  // entry of another dependency.
  const isSuspect = since !== undefined || (first.type === 'halted' && first.path.length > 1 && deepest === undefined)
  return [isSuspect ? ordered : undefined, deepest].filter(entry => entry !== undefined)
}
