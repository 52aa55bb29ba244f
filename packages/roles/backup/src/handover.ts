/**
 * What a worker leaves for the next holder: the backup that it owes, and the faults that it reports. They are tags of
 * the subject's repository, which earlier releases keep without reading them. The tags have no causes and no counts of
 * tries, so a retry writes nothing.
 */
import { isDeepStrictEqual } from 'node:util'
import type { Tags } from '@hivemind/role'
import { ACTIVITIES, type Activity } from './steps.ts'
import { digestOf, type Target } from './target.ts'
import type { Subject } from './view.ts'
import type { Session } from './worker.ts'

export interface Handover {
  /** When somebody asked for a backup that is still owed; 0 if none is. */
  readonly requestedAt: number
  /** The activities whose failures are problems. */
  readonly failing: readonly Activity[]
  /** How many backups the repository lacks. */
  readonly missing: number
}

const TAGS = { requestedAt: 'requested-at', failing: 'failing', missing: 'missing', place: 'faults-in' } as const

/** Once a repository was checked by `backup enable` or replaced, its earlier faults no longer count. */
const placeOf = ({ repository }: Subject, { confirmedAt, writer }: Target): string =>
  digestOf(`${writer} ${confirmedAt} ${repository?.health?.generation ?? 1}${repository?.keyId ?? ''}`)

const countIn = (text = ''): number => (/^\d{1,15}$/.test(text) ? Number(text) : 0)

export function readHandover(subject: Subject, target: Target): Handover {
  const tags = subject.repository?.tags ?? {}
  const faults = tags[TAGS.place] === placeOf(subject, target) ? tags : {}
  const failing = faults[TAGS.failing]?.split('.') ?? []
  return {
    requestedAt: countIn(tags[TAGS.requestedAt]),
    missing: countIn(faults[TAGS.missing]),
    failing: ACTIVITIES.filter(activity => failing.includes(activity))
  }
}

function tagsWith({ requestedAt, failing, missing }: Handover, subject: Subject, target: Target): Tags {
  const own: readonly string[] = Object.values(TAGS)
  return {
    ...Object.fromEntries(Object.entries(subject.repository?.tags ?? {}).filter(([name]) => !own.includes(name))),
    ...(requestedAt > 0 && { [TAGS.requestedAt]: String(Math.floor(requestedAt)) }),
    ...(failing.length > 0 && { [TAGS.failing]: failing.toSorted().join('.') }),
    ...(missing > 0 && { [TAGS.missing]: String(missing) }),
    ...(failing.length + missing > 0 && { [TAGS.place]: placeOf(subject, target) })
  }
}

/** @param present - is called again after a conflict, so that an older handover never replaces a newer one */
export async function writeHandover(
  { context: { resources }, target }: Session,
  subject: Subject,
  present: () => Handover
): Promise<void> {
  const { repository } = subject
  const tags = (): Tags => tagsWith(present(), subject, target)
  if (repository === undefined || isDeepStrictEqual(tags(), { ...repository.tags })) return
  const reason = 'its ordered backup or its faults have changed'
  await resources.change(repository, () => ({ tags: tags() }), { reason })
}
