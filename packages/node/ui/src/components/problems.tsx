/** The verdict on the cluster, and its problems under their causes, each with the buttons that repair or mute it. */
import type { ClusterProblem } from '@hivemind/api'
import { problemKey, underCauses } from '@hivemind/api/health'
import { withoutQuote } from '@hivemind/base/problems'
import { chooseSuspects, quoteLead, roleErrorRequest, type Suspect, withWaysBack } from '@hivemind/contracts/diagnosis'
import type { JSX } from 'preact'
import { useLayoutEffect, useState } from 'preact/hooks'
import { mute, repairsOf, unmute } from '../agent/actions.ts'
import { connection, useQuery } from '../agent/live.ts'
import * as queries from '../agent/queries.ts'
import { useClusterQuery, useScope } from '../agent/rights.ts'
import { Cell, useCell } from '../cell.ts'
import { countText, dateText } from '../model/format.ts'
import { selectWithCauses } from '../model/problems.ts'
import { toneOf } from '../model/states.ts'
import { ActionButton } from './actions.tsx'
import { Icon } from './icon.tsx'
import { Card } from './layout.tsx'
import { Remedy } from './remedy.tsx'
import { Loaded } from './results.tsx'
import { Age, EntryLink, Link, ObjectLink, State } from './values.tsx'

const PROBLEMS_STEP = 6
const NODES_SHOWN = 3

interface ProblemProps {
  readonly problem: ClusterProblem
}

/** Shows the same verdict as `hivemind status`, and none while the data is out of date. */
export function Verdict(): JSX.Element {
  const { value: status, failure } = useClusterQuery(queries.status)
  const scope = useScope()
  if (useCell(connection).state === 'lost') return <State state='offline' tone='warning' />
  if (scope !== undefined) return <WorstProblem />
  if (status === undefined || failure !== undefined) return <State state='unknown' tone='idle' />
  const { state, level } = status.verdict
  return <State state={state} tone={level === 'ok' ? 'good' : toneOf(level)} />
}

/** A deployer sees only the problems of its applications, which do not tell whether the cluster is healthy. */
function WorstProblem(): JSX.Element {
  const { value: problems, failure, caveat } = useQuery(queries.problems)
  if (problems === undefined || (failure ?? caveat) !== undefined) return <State state='unknown' tone='idle' />
  const worst = ['critical', 'warning'].find(level => problems.some(({ severity }) => severity === level))
  return worst === undefined ? <State state='no problems' tone='good' /> : <State state={worst} />
}

/** All that the verdict rests on. */
export function ClusterProblems({ aside }: { readonly aside?: JSX.Element }): JSX.Element {
  const none = useScope()
    ? 'No problem is reported for your applications.'
    : 'No problems are reported by any role or node.'
  const unlisted = useClusterQuery(queries.status).value?.verdict.reasons.filter(({ listed }) => !listed) ?? []
  return (
    <Card title='Present problems' aside={aside}>
      {unlisted.map(one => (
        <p key={one.text} class={`note ${toneOf(one.severity)}`}>
          <b>{one.text}</b>
          <br />
          <Remedy of={one} />
        </p>
      ))}
      <Loaded result={useQuery(queries.problems)}>
        {problems =>
          problems.length + unlisted.length > 0 ? (
            <Problems problems={problems} />
          ) : (
            <p class='body line well'>
              <Icon name='check' />
              {none}
            </p>
          )
        }
      </Loaded>
    </Card>
  )
}

/** Lists the worst problems first, and the others on request. */
export function Problems({ problems }: { readonly problems: readonly ClusterProblem[] }): JSX.Element {
  const [count, setCount] = useState(PROBLEMS_STEP)
  const groups = underCauses(problems)
  const suspects = chooseSuspects(problems)
  return (
    <ul class='items'>
      {groups.slice(0, count).map(({ problem, effects }) => (
        <li key={problemKey(problem)}>
          <Problem problem={problem} suspect={suspects.get(problem)} />
          {effects.length > 0 && (
            <details class='effects' open={effects.length < PROBLEMS_STEP}>
              <summary>It causes {countText(effects.length, 'more problem')}</summary>
              <ul>
                {effects.map(one => (
                  <li key={problemKey(one)}>
                    <Problem problem={one} suspect={suspects.get(one)} under={problem} />
                  </li>
                ))}
              </ul>
            </details>
          )}
        </li>
      ))}
      {groups.length > count && (
        <li>
          <div class='line'>
            <button type='button' onClick={() => setCount(count * 4)}>
              Show more
            </button>
            <span class='muted'>{countText(groups.length - count, 'more problem')}</span>
          </div>
        </li>
      )}
    </ul>
  )
}

interface ListedProps extends ProblemProps {
  /** The programs whose output and ways back are fetched for it. */
  readonly suspect: Suspect | undefined
  /** Its cause, whose words it does not repeat. */
  readonly under?: ClusterProblem
}

function Problem({ problem: reported, suspect, under }: ListedProps): JSX.Element {
  const { value: line } = useQuery(suspect !== undefined && queries.decidingLine(suspect))
  const request = roleErrorRequest(reported)
  const { value: error } = useQuery(request !== undefined && queries.roleError(reported, request))
  const { value: ways } = useQuery(suspect !== undefined && queries.waysBack(suspect))
  const problem = withWaysBack(reported, ways)
  const replica = suspect?.replica ?? line?.replica
  const quoted = line ?? error
  const quote = quoted && (
    <>
      {quoteLead(problem, quoted)}
      <samp>{quoted.text}</samp>
    </>
  )
  const { type, object, severity, cause, remedy, since, muted, nodes } = problem
  return (
    <div class='problem'>
      <div class='line'>
        <State state={muted === undefined ? severity : 'muted'} />
        <ObjectLink object={object} type={type} />
        {object.startsWith('storage/') &&
          nodes.slice(0, NODES_SHOWN).map(node => (
            <span key={node}>
              on <Link to='nodes' name={node} />
            </span>
          ))}
        <small class='muted'>
          <Age at={since} />
        </small>
        <span class='line push'>
          {repairsOf(problem).map(action => (
            <ActionButton key={action.label} action={action} />
          ))}
          <MuteButton problem={problem} />
        </span>
      </div>
      {under ? (
        <p title={cause}>
          {withoutQuote(cause, under.cause)}
          {quote}
        </p>
      ) : (
        <p>
          <Cause of={problem} />
          {quote}
        </p>
      )}
      {remedy !== under?.remedy && (
        <p class='muted'>
          <Remedy of={problem} replica={replica} />
        </p>
      )}
      {muted && (
        <p class='muted'>
          Muted until {dateText(Date.parse(muted.until))} ({muted.severity}): {muted.reason}
        </p>
      )}
    </div>
  )
}

/** The entry that holds up a consumer is a link. */
function Cause({ of: { type, cause } }: { readonly of: ClusterProblem }): JSX.Element {
  const [, before, index, after] = (type.startsWith('consumer-') && /^(.*? at )entry (\d+)(.*)$/s.exec(cause)) || []
  if (index === undefined) return <span>{cause}</span>
  return (
    <span>
      {before}
      <EntryLink index={index}>entry {index}</EntryLink>
      {after}
    </span>
  )
}

function MuteButton({ problem }: ProblemProps): JSX.Element | null {
  const { adminOnly, muted, severity } = problem
  const isAdmin = useQuery(queries.caller).value?.permission === 'admin'
  if (adminOnly === true && !isAdmin) return null
  if (muted !== undefined) return muted.by === 'order' ? <ActionButton action={unmute(problem)} /> : null
  return severity === 'info' ? null : <ActionButton action={mute(problem)} />
}

interface ProblemsOfProps {
  readonly object: string
  /** Selects the problems of the object's parts, which are shown as well. */
  readonly also?: (problem: ClusterProblem) => boolean
}

const onPage = new Cell<readonly ClusterProblem[]>([])

/** The problems in the card of this page, which its other cards do not repeat. */
export const useProblemsOnPage = (): readonly ClusterProblem[] => useCell(onPage)

/** Also shows their causes in other objects. Renders nothing while the object has no problem. */
export function ProblemsOf({ object, also }: ProblemsOfProps): JSX.Element | null {
  const { value: all } = useQuery(queries.problems)
  const problems = selectWithCauses(all ?? [], one => one.object === object || also?.(one) === true)
  useLayoutEffect(() => {
    onPage.set(problems)
    return () => onPage.set([])
  }, [all, problems.map(problemKey).join()])
  return problems.length === 0 ? null : (
    <Card title='Problems'>
      <Problems problems={problems} />
    </Card>
  )
}
