/** `role update` without a source: a question about a running update must not start another one. */
import t from 'tap'
import { type Answers, answering } from '../answering.ts'
import { answers } from '../route-answers.ts'
import { ran } from '../running.ts'
import { withAgent } from '../with-agent.ts'

const idle: Answers = {
  'role-show': answers['role-show'],
  'role-update': answers['role-update'],
  'process-list': () => ({ items: [] })
} as Answers

t.test('role update NAME asks before it rolls out the same path again', async t => {
  const agent = await answering(idle)
  t.teardown(agent.close)
  const words = ['role', 'update', 'pages', '--detach', '--addr', agent.addr]
  const { exit, err } = await ran(words, { typed: 'no\n' })
  t.equal(exit, 6)
  t.match(err, /No update of pages is running; its version is 1\.0\.0/)
  t.notOk(agent.asked.some(({ route }) => route === 'role-update'))
  t.equal((await ran(words, { typed: 'pages\n' })).exit, 0)
  t.ok(agent.asked.some(({ route }) => route === 'role-update'))
})

t.test('a script rolls out the same path again without a question', async t => {
  const { exit, err } = await withAgent(t, idle, ['role', 'update', 'pages', '--detach'])
  t.equal(exit, 0)
  t.match(err, /The old code is not stored: version 1\.0\.0 runs whatever is at \/r/)
})

t.test('role update --abort says that the old code is not stored', async t => {
  const { err } = await withAgent(t, { ...idle, 'role-update-decide': answers['role-update-decide'] } as Answers, [
    'role',
    'update',
    'pages',
    '--abort'
  ])
  t.match(err, /The old code is not stored/)
})
