/** Which commands wait for their effect, and what they say when it does not come. */
import t, { type Test } from 'tap'
import { type Answers, answering, problem, teamRole } from '../answering.ts'
import { ran } from '../running.ts'

const DETACH = { name: 'detach', about: 'Do not wait.', kind: 'flag', required: false }
const command = (name: string, reads: boolean): object => ({
  name,
  ask: name,
  reads,
  about: name,
  examples: [],
  fields: [DETACH],
  arguments: [],
  columns: [],
  dryRun: true
})
const answered = () => ({ item: { role: 'shop', ask: 'open', node: 'a', answer: null } })
const lagging = () => ({
  items: [
    { node: 'b', cause: 'silent' },
    { node: 'c', role: 'shop', cause: 'failing' }
  ]
})

async function typed(t: Test, line: string, waited: NonNullable<Answers['convergence-wait']>): Promise<unknown> {
  const agent = await answering({
    ...teamRole('shop', [command('open', false), command('show', true)]),
    'role-ask': answered,
    'role-look': answered,
    'convergence-wait': waited
  })
  t.teardown(() => agent.close())
  const { exit, err } = await ran(line.split(' '), { env: { HIVEMIND_ADDR: agent.addr } })
  return [exit, ...err.split('\n').filter(text => /^(warning|error)/.test(text))]
}

t.test('a change names the nodes that have not followed, and keeps its exit code', async t => {
  t.strictSame(await typed(t, 'shop open', lagging), [
    0,
    'warning: b has not applied the change yet: its agent does not answer. See: hivemind node show b',
    'warning: c has not applied the change yet: its role shop fails. See: hivemind role doctor shop'
  ])
})

t.test('a read, a dry run and --detach wait for nothing', async t => {
  for (const line of ['shop show', 'shop open --dry-run', 'shop open --detach'])
    t.strictSame(await typed(t, line, lagging), [0], line)
})

t.test('a wait that fails is a warning', async t => {
  t.strictSame(await typed(t, 'shop open', () => ({ problem: problem({ detail: 'no quorum' }) })), [
    0,
    'warning: it is unknown whether all nodes have applied the change: no quorum'
  ])
})
