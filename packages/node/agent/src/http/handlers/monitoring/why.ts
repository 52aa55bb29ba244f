/** The handler for `hivemind why`, which explains what is wrong with an object and how the object reached its state. */
import { errorOf } from '@hivemind/api/internal'
import { didYouMean, HivemindError, type TokenScope } from '@hivemind/base'
import { History } from '../../../history/history.ts'
import { DependencyGraph, subjectOf } from '../../../monitoring/causes/graph.ts'
import { timeText } from '../../../os/time.ts'
import type { LocalNode } from '../../../status/local-node.ts'
import { explain } from '../../../why/explanation.ts'
import { healthNotes } from '../../../why/instance-health.ts'
import type { Clock } from '../../../why/stories.ts'
import { findSubjects, type Subject } from '../../../why/subjects.ts'
import { askerOf } from '../../auth/authorisation.ts'
import { scopedViewOf } from '../../auth/scoped-view.ts'
import { stepMarker } from '../../auth/step-rights.ts'
import { type HandlersOf, list } from '../../call/call.ts'
import { waitForApplied } from '../../call/write-commands.ts'
import { shownEnded } from './problems.ts'

const INDEX_WAIT_MS = 2_000
/** Names that are compared with a mistyped one. */
const NAMES_MAX = 200
const ENDED_MS = 86_400_000
const NO_VOTER = 'No voter is responding, so problems on other nodes are not shown.'
const INDEXING = 'This agent is still reading its log, so changes may be missing.'
const SCOPED = 'This token sees only its own applications. For causes in nodes and roles, ask an operator.'
/** The kinds of subjects that belong to no application. */
const OF_CLUSTER: ReadonlySet<string> = new Set(['node', 'role', 'secret', 'cron'])

export const handlers: HandlersOf<'why'> = {
  async why(call) {
    const {
      node,
      deadlineMs,
      caller: { scope },
      query: { object, zone = 'UTC' }
    } = call
    const clock = clockIn(zone, node.now())
    await waitForApplied(call, node.clusterStatus().appliedIndex) // The state may be ahead of the disk.
    const own = scopedViewOf(scope, node.control())
    const history = own?.history(node) ?? new History(node)
    const [isIndexed, { problems, complete }, registrations, past] = await Promise.all([
      node.objects.catchUp(history.end, Math.min(INDEX_WAIT_MS, deadlineMs / 2)),
      node.monitor.problems(deadlineMs),
      node.monitor.records.registrations(deadlineMs),
      node.monitor.records.ended(node.now() - ENDED_MS, deadlineMs)
    ])
    const graph =
      own === undefined
        ? new DependencyGraph(node.control(), { problems, registrations, silent: silentNodes(node) })
        : own.graph({ problems, registrations })
    const ended = (own?.ended(past.ended) ?? past.ended).map(shownEnded)
    const mentioned = ended.map(one => subjectOf(one.object))
    const find: Find = async text => await findSubjects(text, history, graph, mentioned)
    const subjects = (await find(subjectOf(object))).filter(({ kind }) => scope === undefined || !OF_CLUSTER.has(kind))
    if (subjects.length === 0 && scope !== undefined) throw outsideScope(object, scope)
    if (subjects.length === 0) throw isIndexed ? await unknownObject(object, history, find) : stillIndexing(object)
    // The list does not say to which application an instance belongs, so a scoped token sees none.
    const showsInstances = scope === undefined && subjects.some(({ kind }) => kind === 'service')
    const instances = showsInstances ? (await node.monitor.records.instances(deadlineMs)).items : []
    const items = await Promise.all(
      subjects.map(async subject => {
        const explanation = await explain(subject, { history, graph, ended, clock })
        return { ...explanation, notes: [...healthNotes(subject, instances), ...explanation.notes] }
      })
    )
    const gaps = [...(isIndexed ? [] : [INDEXING]), ...(complete ? [] : [NO_VOTER]), ...(scope ? [SCOPED] : [])]
    const mark = stepMarker(askerOf(call), node.control())
    return list(
      call,
      'ExplanationList',
      items.map(one => ({
        ...one,
        ...(one.causes && { causes: one.causes.map(mark) }),
        notes: [...one.notes, ...gaps]
      }))
    )
  }
}

type Find = (text: string) => Promise<readonly Subject[]>

/**
 * The nodes that do not answer while the quorum is lost; null while there is a quorum. This node does not probe every
 * non-voter, so a non-voter in an unknown condition is not counted.
 */
function silentNodes(node: LocalNode): readonly string[] | null {
  const { degraded, members } = node.view()
  return !degraded
    ? null
    : members
        .filter(({ condition, raft }) =>
          condition === 'unknown' ? raft === 'voter' : !['alive', 'self'].includes(condition)
        )
        .map(({ name }) => name)
}

/** A formatter for times in a time zone. It omits the date of today. */
function clockIn(timeZone: string, now: number): Clock {
  try {
    // Swedish writes times as ISO 8601 does.
    const { format } = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'medium' })
    const [today] = format(now).split(' ')
    return at => format(new Date(timeText(at))).replace(`${today} `, '')
  } catch {
    const message = `zone: expected a time zone such as Europe/Berlin, found ${JSON.stringify(timeZone)}`
    throw new HivemindError(errorOf('HIVE_API_BAD_REQUEST', message))
  }
}

const stillIndexing = (object: string): HivemindError =>
  new HivemindError(
    errorOf(
      'HIVE_API_NOT_KNOWN',
      `there is no "${object}" now, and this agent is still reading its log to see whether it was removed`,
      { hint: 'Try again in a minute.' }
    )
  )

/** The error is the same whether or not the object exists elsewhere. */
const outsideScope = (object: string, { apps }: TokenScope): HivemindError =>
  new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no "${object}" in this token's applications: ${apps.join(', ')}`, {
      hint: 'List them: hivemind app list.'
    })
  )

async function unknownObject(object: string, history: History, find: Find): Promise<HivemindError> {
  const name = object.slice(object.indexOf('/') + 1)
  const others = name === object ? [] : (await find(name)).map(one => `${one.kind}/${one.name}`)
  const near =
    others.length > 0 ? `; with that name there is ${others.join(', ')}` : didYouMean(name, alike(name, history))
  const first = history.node.firstIndex()
  const since =
    first === 1 ? 'and the log has none' : `and the log of this node, which begins with entry ${first}, has none`
  return new HivemindError(
    errorOf('HIVE_NOT_FOUND', `there is no node, resource, role, service or secret "${object}", ${since}${near}`, {
      hint: 'List them: hivemind node list, hivemind resource list, hivemind role list.'
    })
  )
}

/** Candidates for a mistyped name, by a cheap filter. Edit distances to thousands of names would block the agent. */
function alike(name: string, { node }: History): readonly string[] {
  const { members, resources, roles, secrets } = node.control()
  const isAlike = (other: string): boolean =>
    Math.abs(other.length - name.length) <= 2 &&
    (other.startsWith(name.slice(0, name.length / 2)) || other.endsWith(name.slice(name.length / 2)))
  const names = [
    members.values().map(one => one.name),
    resources.values().map(one => one.name),
    roles.keys(),
    secrets.keys()
  ]
  return names.flatMap(some => some.filter(isAlike).take(NAMES_MAX).toArray()).slice(0, NAMES_MAX)
}
