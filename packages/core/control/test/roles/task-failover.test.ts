/**
 * Goal: tasks survive the failover of their role, and entries of 0.1.5 apply as they did. Method: entries on a state
 * with two members, and a log that the code of 0.1.5 has built and applied.
 */
import { readFileSync } from 'node:fs'
import { fingerprintText, index, nodeId, wallMs } from '@hivemind/base'
import t from 'tap'
import {
  beginsOnce,
  type CommittedEntry,
  type Control,
  type CronJob,
  checkUnderstood,
  chooseTargets,
  exportState,
  fenceOf,
  grantsOf,
  importState,
  type JobTask,
  start,
  step,
  type Target,
  tickFollowsRole
} from '../../src/index.ts'
import { apply, asking, enabling, founded } from '../fixtures/entries.ts'

const a = nodeId('a')
const b = nodeId('b')
const TASK: JobTask = {
  role: 'lead',
  action: 'fill',
  input: {},
  members: [],
  any: false,
  queue: '',
  holds: false,
  triesMax: 1
}

/** The node `a` holds `lead`, and both nodes hold `web`. */
function cluster(versionOfB = '0.1.6'): Control {
  const control = founded()
  apply(control, 'join-requested', asking('J1', 'b'))
  apply(control, 'join-approved', { request: 'J1', by: 'operator' })
  for (const [member, version] of [
    [a, '0.1.6'],
    [b, versionOfB]
  ] as const) {
    apply(control, 'member-moved', { member, boot: 1, addresses: ['x:1'], version, signature: 'ab' })
  }
  apply(control, 'role-enabled', enabling('web', { holders: 0 }))
  apply(control, 'role-enabled', enabling('lead'))
  moveRole(control)
  return control
}

function moveRole(control: Control): void {
  const replaces = grantsOf(control, 'lead')[0]?.member ?? ''
  const after = control.roles.get('lead')?.grantedIndex ?? index(0)
  apply(control, 'role-granted', { role: 'lead', member: replaces === a ? b : a, replaces, after })
}

function beginPayment(control: Control, target: Target) {
  apply(control, 'task-added', { ...TASK, id: 'T', action: 'pay', any: target === '*' })
  const attempt = { task: 'T', target, attempt: 1, member: a }
  apply(control, 'task-begun', { ...attempt, fence: fenceOf(control, 'lead', a) ?? index(0), once: true })
  return attempt
}

function restarted(control: Control): Control {
  const restored = importState(JSON.parse(JSON.stringify(exportState(control))))
  if ('code' in restored) throw new Error(restored.message)
  return restored
}

function addJob(control: Control, over: Partial<JobTask> = {}): CronJob {
  const task = { ...TASK, ...over }
  apply(control, 'cron-added', {
    id: 'j',
    schedule: '@daily',
    zone: 'UTC',
    catchUp: 'skip',
    overlaps: false,
    jitterMs: 0,
    task
  })
  return control.jobs.get('j') as CronJob
}

const ledgerOf = ({ ledger }: Control): readonly string[] =>
  [...ledger.values()].map(({ id, state, attempt }) => `${id} ${state} ${attempt}`)

for (const [title, version, over, any, members] of [
  ['a task follows a role with one holder', '0.1.6', {}, true, []],
  ['a task stays on the node that it names', '0.1.6', { members: [a] }, false, [a]],
  ['a task of a role on every node runs on all', '0.1.6', { role: 'web' }, false, []],
  ['an action that is not repeatable follows too', '0.1.6', { action: 'pay' }, true, []],
  ['beside 0.1.5, a repeatable action follows', '0.1.5', {}, true, []],
  ['beside 0.1.5, another action stays on the holder', '0.1.5', { action: 'pay' }, false, []],
  ['beside 0.1.5, it stays there despite --any', '0.1.5', { action: 'pay', any: true }, false, [a]]
] as const) {
  t.test(title, async t => {
    t.strictSame(chooseTargets(cluster(version), { ...TASK, ...over }), { members, any })
  })
}

t.test('a cron job follows its role, unless it names nodes or tags', async t => {
  for (const over of [{ members: [a] }, { selector: 'ssd' }, { role: 'web' }, { any: true }]) {
    const control = cluster()
    t.equal(tickFollowsRole(control, addJob(control, over)), false)
  }
  const control = cluster()
  t.equal(tickFollowsRole(control, addJob(control)), true)
  apply(control, 'cron-ticked', { id: 'j', scheduled: wallMs(1), after: wallMs(0), missed: 0, run: true, any: true })
  moveRole(control)
  t.has(control.tasks.get('j.0'), { state: 'open', targets: ['*'] })
})

t.test('the next holder does not repeat an attempt that was begun with once', async t => {
  const before = cluster()
  beginPayment(before, '*')
  const control = restarted(before)
  moveRole(control)
  t.strictSame(ledgerOf(control), ['T/* failed 1'])
})

t.test('such an attempt is not repeated after its role was disabled', async t => {
  const control = cluster()
  const attempt = beginPayment(control, a)
  t.equal(apply(control, 'role-disabled', { role: 'lead', from: 1 }).error, null)
  apply(control, 'task-reported', { ...attempt, outcome: 'interrupted', result: null, problem: '' })
  t.strictSame(ledgerOf(control), ['T/a failed 1'])
})

t.test('a retry lets a gone task follow its role, and keeps the count of its attempts', async t => {
  const control = cluster()
  beginPayment(control, a)
  moveRole(control)
  t.equal(apply(control, 'task-retried', { task: 'T', any: true }).error, null)
  t.strictSame(ledgerOf(restarted(control)), ['T/* waiting 1'])
})

t.test('a task that is done is neither moved nor given up', async t => {
  const control = cluster()
  apply(control, 'task-reported', { ...beginPayment(control, a), outcome: 'done', result: null, problem: '' })
  moveRole(control)
  t.equal(apply(control, 'task-retried', { task: 'T', any: true }).error?.code, 'HIVE_TASK_ENDED')
  t.equal(apply(control, 'task-cancelled', { task: 'T', lost: true }).error?.code, 'HIVE_TASK_ENDED')
})

t.test('a task of a role on every node is not moved to another node', async t => {
  const control = cluster()
  apply(control, 'task-added', { ...TASK, id: 'T', role: 'web', members: [a] })
  apply(control, 'role-enabled', enabling('web', { holders: 0, members: [b], from: 1 }))
  t.equal(
    apply(control, 'task-retried', { task: 'T', any: true }).error?.message,
    'the nodes on which T is not done no longer hold role web'
  )
})

t.test('no new field is written beside 0.1.5', async t => {
  const control = cluster('0.1.5')
  t.equal(beginsOnce(control, { role: 'lead', action: 'pay' }), false)
  t.equal(tickFollowsRole(control, addJob(control)), false)
  const fields = { 'task-begun': 'once', 'task-cancelled': 'lost', 'task-retried': 'any', 'cron-ticked': 'any' }
  for (const [type, field] of Object.entries(fields)) {
    t.equal(checkUnderstood(control, { type, body: { [field]: true } })?.code, 'HIVE_UPGRADE_PENDING')
    t.equal(checkUnderstood(control, { type, body: {} }), null)
  }
})

/** Each line has an entry, and the error code and hash that commit 4a27cfca got for it. Never rewrite the file. */
const OLD_LOG = new URL('../fixtures/gone-tasks-0.1.5.jsonl', import.meta.url)

t.test('a log of 0.1.5 with gone tasks replays to the same hash', async t => {
  const control = start()
  for (const line of readFileSync(OLD_LOG, 'utf8').trimEnd().split('\n')) {
    const { entry, ...expected } = JSON.parse(line) as { entry: CommittedEntry; code: string; hash: string }
    const code = step(control, entry).error?.code ?? ''
    t.strictSame({ code, hash: fingerprintText(control.hash) }, expected, `entry ${entry.index}`)
  }
  t.strictSame(ledgerOf(control), ['T1/a gone 1', 'T2/a gone 0', 'j.60/a gone 0', 'T3/* done 2', 'T4/b waiting 1'])
  t.equal(apply(control, 'task-retried', { task: 'T2', any: true }).error, null, 'its tasks can be retried')
})
