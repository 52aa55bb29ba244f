/**
 * Planted bugs in roles, tasks and cron jobs: in the applied state and in the agent.
 *
 * Pure.
 */
import type { Mutant } from '../mutant.ts'

export const TASKS: readonly Mutant[] = [
  {
    id: 'control-any-fence-will-do',
    rows: ['T3', 'C1'],
    file: 'roles/roles.ts',
    bug: 'a holder can write with an old fencing token',
    text: 'role === undefined || valid !== fence',
    becomes: 'role === undefined || valid === null'
  },
  {
    id: 'control-grant-takes-nothing-away',
    rows: ['T3', 'C1'],
    file: 'roles/roles.ts',
    bug: 'a replaced holder keeps its grant',
    text: '  if (replaced !== undefined) endGrant(control, replaced)\n',
    becomes: "  if (replaced?.member === 'nobody') endGrant(control, replaced)\n"
  },
  {
    id: 'control-attempt-begins-twice',
    rows: ['T1'],
    file: 'tasks/attempts.ts',
    bug: 'a running attempt can be started again',
    text: "  if (row?.state === 'begun' || attempt !== (row?.attempt ?? 0) + 1) {\n",
    becomes: "  if (row?.state !== 'begun' && attempt !== (row?.attempt ?? 0) + 1) {\n"
  },
  {
    id: 'control-queue-has-no-order',
    rows: ['T1'],
    file: 'tasks/queue-order.ts',
    bug: 'a task starts before an earlier one of its queue is finished',
    text: 'if (task?.queue === queue && (open.has(target) || blocksLaterTasks(control, task, open))) return false',
    becomes: 'if (task?.queue === queue && open.has(target) && blocksLaterTasks(control, task, open)) return true'
  },
  {
    id: 'control-late-report-counts',
    rows: ['T1', 'T3'],
    file: 'tasks/attempts.ts',
    bug: 'a report about an old attempt, or by another member, is accepted',
    text: ' || row.attempt !== attempt || row.member !== member) {\n',
    becomes: ') {\n'
  },
  {
    id: 'control-old-fence-keeps-a-task',
    rows: ['T1', 'T3'],
    file: 'tasks/reassignment.ts',
    bug: 'an attempt with an old fence stays running, and can never be reported',
    text: '  if (fenceOf(control, role, row.member) === row.fence &&',
    becomes: '  if (fenceOf(control, role, row.member) !== null &&'
  },
  {
    id: 'control-lost-holder-holds-up',
    rows: ['T1'],
    file: 'tasks/reassignment.ts',
    bug: 'a task of an unreachable holder is not reassigned',
    text: ' === row.fence && !isUnreachable(control, row.member)) return\n',
    becomes: ' === row.fence) return\n'
  },
  {
    id: 'control-ticks-twice',
    rows: ['T2'],
    file: 'cron/jobs.ts',
    bug: 'a repeated cron tick is applied again',
    text: 'if (job.tickedAt === body.after && body.scheduled > body.after) return null',
    becomes: 'if (body.scheduled > body.after) return null'
  },
  {
    id: 'control-tick-hides-what-it-missed',
    rows: ['T2'],
    file: 'cron/next-tick.ts',
    bug: 'skipped cron ticks are not counted as missed',
    text: '  return tick(last, late.length - (isMadeUp ? 1 : 0), isMadeUp)',
    becomes: '  return tick(last, 0, isMadeUp)'
  },
  {
    id: 'control-tick-is-overtaken',
    rows: ['T2'],
    file: 'cron/next-tick.ts',
    bug: 'a delayed cron tick is overtaken by the next one, and lost',
    text: '  const times = waits < 0 ? scheduled : scheduled.slice(0, waits)\n',
    becomes: '  const times = waits < 0 ? scheduled : scheduled.filter(time => time + delayOf(job, time) <= now)\n'
  },
  {
    id: 'kernel-takes-a-role-from-who-is-there',
    rows: ['T3'],
    file: 'assignments/role-assignment.ts',
    bug: 'a role is taken from a reachable holder',
    text: 'grants.find(({ member }) => isUnreachable(control, member)) ??',
    becomes: 'grants.find(({ member }) => !isUnreachable(control, member)) ??'
  },
  {
    id: 'kernel-lets-anybody-write-for-a-holder',
    rows: ['T3', 'C1'],
    file: 'proposals/writer-check.ts',
    bug: 'an agent can write as a role of another member',
    text: '  if (member === from) return',
    becomes: '  if (member !== undefined) return'
  },
  {
    id: 'agent-takes-the-unknown-for-done',
    rows: ['T1'],
    file: 'roles/task-runner.ts',
    bug: 'an interrupted attempt of an earlier process of the agent is reported as done',
    text: 'this.#outcomes.read(id, attempt) ?? AGENT_EXITED)',
    becomes: "this.#outcomes.read(id, attempt) ?? { ...AGENT_EXITED, outcome: 'done' })"
  },
  {
    id: 'agent-forgets-an-outcome',
    rows: ['T1'],
    file: 'roles/task-runner.ts',
    bug: 'a result is not saved before it is reported, so the task runs again after a crash',
    text: "    if (result.outcome !== 'interrupted') this.#save(action, result)\n",
    becomes: ''
  },
  {
    id: 'agent-restart-leaves-what-is-old',
    rows: ['T1'],
    file: 'processes/state-machine.ts',
    bug: 'a restart leaves the old process running',
    text: 'startedVersion < desired.restarted',
    becomes: 'startedVersion > desired.restarted'
  },
  {
    id: 'control-role-takes-a-kind',
    rows: ['C1'],
    file: 'roles/kinds.ts',
    bug: 'a role changes a kind that an operator or another role defined',
    text: '  if (before !== undefined && before.role !== role) {\n',
    becomes: "  if (before?.role === '') {\n"
  },
  {
    id: 'control-kind-of-a-role-is-anybodys',
    rows: ['C1'],
    file: 'registry/kinds.ts',
    bug: 'an operator changes a kind of an enabled role',
    text: '  if (kind === undefined || !brought) return null\n',
    becomes: '  if (kind === undefined || brought) return null\n'
  }
]
