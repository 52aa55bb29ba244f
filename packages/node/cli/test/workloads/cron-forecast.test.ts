/** Commands say first what they do to cron jobs. */
import t from 'tap'
import { type Answers, PLACE, problem, role } from '../answering.ts'
import { answers, job, task } from '../route-answers.ts'
import { withAgent } from '../with-agent.ts'

const jobs = [
  job,
  { ...job, name: 'paused', paused: true },
  { ...job, name: 'other', task: { ...job.task, role: 'shop' } }
]

async function outcomeOf(line: string, more: Answers) {
  const all: Answers = { ...answers, 'cron-list': () => ({ items: jobs }), ...more }
  const { exit, err } = await withAgent(t, all, line.split(' '))
  return [exit, ...err.split('\n').filter(text => text.includes(' job '))]
}

t.test('cron run refuses an overlap that the job does not allow', async t => {
  const run = async (cause: string, over: object = {}, more = '') =>
    await outcomeOf(`cron run nightly --detach${more}`, {
      'cron-list': () => ({ items: [{ ...job, ...over }] }),
      'task-list': ({ query }) => ({ items: query['state'] === 'open' ? [{ ...task, state: 'open', cause }] : [] })
    })
  t.same(await run('cron nightly'), [
    6,
    '  repeats:cron/nightly  this starts nightly in parallel with its open run T1, although the job has no --overlap'
  ])
  t.same(await run('cron nightly', {}, ' --accept repeats:cron/nightly'), [0])
  t.same(await run('cron other'), [0])
  t.same(await run('cron nightly', { overlaps: true }), [0])
  t.same(await run('cron nightly', { task: { ...job.task, queue: 'q' } }), [0])
})

t.test('role disable names the active jobs of the role', async t => {
  const enabled: Answers = { 'role-list': () => ({ items: [role('pages')] }) }
  t.same(await outcomeOf('role disable pages --yes', enabled), [
    0,
    'warning: this stops the cron job nightly until pages is enabled again'
  ])
  t.same(await outcomeOf('role disable pages --on b --yes', enabled), [0])
})

t.test('role update names the jobs whose action is gone', async t => {
  const line = 'role update pages --detach'
  const reply = (actions?: string[]) => ({
    item: { ...PLACE, role: { name: 'pages', version: '1.1.0', revision: 3, actions } }
  })
  const warned = [0, 'warning: this breaks the cron job nightly, because the new version of pages has no action fill']
  t.same(await outcomeOf(line, { 'role-update': () => reply([]) }), warned)
  t.same(await outcomeOf(`${line} --dry-run`, { 'role-update': () => reply(['trim']) }), warned)
  t.same(await outcomeOf(line, { 'role-update': () => reply(['fill']) }), [0])
  t.same(await outcomeOf(line, { 'role-update': () => reply() }), [0], 'an earlier agent names no actions')
  t.same(
    await outcomeOf(line, {
      'role-update': ({ body }) => ('dryRun' in Object(body) ? { problem: problem({ retry: 'no' }) } : reply([]))
    }),
    [0],
    'a refused trial does not stop the update'
  )
})
