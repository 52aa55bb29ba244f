/** Which histories of cron jobs and tasks are problems. Each history is applied to the real state. */
import { clusterId, index, nodeId, term, wallMs } from '@hivemind/base'
import { type EntryBodies, type EntryType, fenceOf, start, step } from '@hivemind/control'
import t from 'tap'
import { taskFindings } from '../../src/monitoring/evidence/task-findings.ts'
import { eventEnvelope } from '../fixtures/disk.ts'
import { MANIFEST } from '../http/fixtures/applied.ts'

const HOUR_MS = 3_600_000
const a = nodeId('a')
const TASK = { role: 'web', action: 'fill', input: {}, members: [], any: false, queue: '', holds: false, triesMax: 1 }
const ROLE: EntryBodies['role-enabled'] = {
  ...MANIFEST,
  role: 'web',
  source: { type: 'path', at: '/r' },
  holders: 0,
  requires: [],
  members: [],
  from: 0,
  actions: [{ name: 'fill', about: '', repeatable: false }]
}

/** A node with the role `web`. Each public method is a word of a history. */
class Cluster {
  readonly control = start()
  now = 0

  constructor() {
    const founder = { id: a, name: 'a', addresses: [], version: '1' }
    this.#write('cluster-created', { cluster: clusterId('c'), name: 'test', founder })
    this.#write('role-enabled', ROLE)
  }

  job(): void {
    this.#write('cron-added', {
      id: 'j',
      schedule: '@daily',
      zone: 'UTC',
      catchUp: 'skip',
      overlaps: false,
      jitterMs: 0,
      task: TASK
    })
  }

  tick(run = true): void {
    const after = this.control.jobs.get('j')?.tickedAt ?? wallMs(0)
    this.now += 60_000
    this.#write('cron-ticked', { id: 'j', scheduled: wallMs(this.now), after, missed: 0, run })
  }

  miss(): void {
    this.tick(false)
  }
  run(): void {
    this.#write('task-added', { ...TASK, id: 'manual' }, 'cron j')
  }
  pause(): void {
    this.#write('cron-paused', { id: 'j', paused: true })
  }
  remove(): void {
    this.#write('cron-removed', { id: 'j' })
  }
  task(over = {}): void {
    this.#write('task-added', { ...TASK, id: `t${this.control.tasks.size + 1}`, ...over })
  }
  holding(): void {
    this.task({ queue: 'q', holds: true })
  }
  done(): void {
    this.#finish('done')
  }
  failed(): void {
    this.#finish('failed')
  }
  gone(): void {
    this.#write('role-enabled', { ...ROLE, selector: 'elsewhere', from: 1 })
  }
  back(): void {
    this.#write('role-enabled', { ...ROLE, from: 2 })
  }
  interrupted(): void {
    this.#finish('interrupted')
  }
  retry(): void {
    this.#write('task-retried', { task: 't1' })
  }
  abandon(): void {
    this.#write('task-cancelled', { task: 't1', lost: true })
  }
  cancel(): void {
    this.#write('task-cancelled', { task: this.#oldest })
  }
  disable(): void {
    this.control.roles.delete('web')
  }
  hour(): void {
    this.now += HOUR_MS
  }
  day(): void {
    this.now += 24 * HOUR_MS
  }

  forget(): void {
    this.now += 8 * 24 * HOUR_MS
    this.#write('tasks-forgotten', { through: this.control.appliedIndex })
  }

  get #oldest(): string {
    return [...this.control.pending.keys()][0] ?? ''
  }

  #finish(outcome: 'done' | 'failed' | 'interrupted'): void {
    const attempt = { task: this.#oldest, target: a, attempt: 1, member: a }
    this.#write('task-begun', { ...attempt, fence: fenceOf(this.control, 'web', a) ?? index(0) })
    this.#write('task-reported', { ...attempt, outcome, result: null, problem: outcome === 'done' ? '' : 'no\nspace' })
  }

  #write<Type extends EntryType>(type: Type, body: EntryBodies[Type], cause = ''): void {
    const envelope = { ...eventEnvelope(''), type, body, cause, at: wallMs(this.now) }
    const place = { index: index(this.control.appliedIndex + 1), term: term(1), kind: 'command' } as const
    const { error } = step(this.control, { ...place, envelope })
    if (error !== null) throw new Error(error.message)
  }
}

function findingsAfter(history: string) {
  const cluster = new Cluster()
  for (const word of history.split(' ')) cluster[word as Exclude<keyof Cluster, 'control' | 'now'>]()
  return taskFindings(cluster.control, cluster.now)
}

const [FAILED, MISSED, BLOCKED] = ['failed', 'missed', 'blocked'].map(type => `warning cron-${type} cron/j`)
const LOST = 'warning task-lost task/t1'

for (const [title, history, ...expected] of [
  ['a job that works is no problem', 'job tick done tick'],
  ['a failure stays listed during the next run', 'job tick failed tick', FAILED],
  ['a cancelled run repairs nothing', 'job tick failed tick cancel', FAILED],
  ['a manual run ends the problem', 'job tick failed run done'],
  ['a paused job is no problem', 'job tick failed miss pause'],
  ['a new job does not inherit the failures of its name', 'job tick failed remove job'],
  ['a missed run is a problem', 'job tick done miss', MISSED],
  ['a manual run makes up for a missed one', 'job miss run done'],
  ['a missed run does not return when its substitute is deleted', 'job miss run done forget'],
  ['a job misses its role before its next run', 'job disable', MISSED],
  ['disabling its role does not repair a failed job', 'job tick failed disable', FAILED, MISSED],
  ['disabling its role does not end a hung run', 'job tick day tick disable', BLOCKED, MISSED],
  ['a slow run may skip two', 'job tick tick tick'],
  ['the third skipped run is a problem', 'job tick tick tick tick', BLOCKED],
  ['a long run is no problem while it skips none', 'job tick hour'],
  ['a daily job is blocked at the first skipped run', 'job tick day tick', BLOCKED],
  ['a job stays blocked when the hung run has left its history', `job${' tick'.repeat(22)}`, BLOCKED],
  ['cancelling the hung run ends the problem', 'job tick day tick cancel'],
  ['a failed task is worth a notice', 'task failed', 'info task-failed task/t1'],
  ['that notice ends after a day', 'task failed day'],
  ['that notice ends when the action succeeds', 'task failed task done'],
  ['a task that holds up its queue stays a warning', 'holding failed forget', 'warning task-failed task/t1'],
  ['the oldest task stands for all that never ran', 'task task gone', LOST],
  ['an interrupted task that is not repeated is lost', 'task interrupted', LOST],
  ['neither time nor a later task makes up for a lost one', 'task gone back task done day', LOST],
  ['a retry ends the problem of a lost task', 'task gone back retry'],
  ['a lost task can be given up', 'task gone abandon'],
  ['a lost task that holds up its queue is listed once', 'holding gone', 'warning task-failed task/t1'],
  ['a lost run is a failure of its job', 'job tick gone', FAILED],
  ['the oldest task stands for all that do not end', 'task task day', 'warning task-stalls task/t1'],
  ['an open task needs its role', 'task disable', 'warning task-stalls task/t1']
] as const) {
  t.test(title, async t => {
    t.strictSame(
      findingsAfter(history).map(({ severity, type, object }) => `${severity} ${type} ${object}`),
      expected
    )
  })
}

t.test('the cause has the error in one line, and its node', async t => {
  t.equal(findingsAfter('job tick failed')[0]?.cause, 'the last run of cron job j has failed: no space (on a)')
})

t.test('the cause of a lost task says whether it had begun', async t => {
  t.equal(
    findingsAfter('task task gone')[0]?.cause,
    'task t1 (web fill) never ran: its nodes no longer hold role web; 2 tasks of this action are lost'
  )
  t.match(findingsAfter('task interrupted')[0]?.cause, 'may have had an effect')
})

t.test('a retry is suggested only if a node can run the lost task', async t => {
  t.notMatch(JSON.stringify(findingsAfter('task gone')), /retry/)
  t.match(JSON.stringify(findingsAfter('task gone back')), /retry/)
})
