/**
 * Goal: when the one holder of a role dies, each accepted task runs on the next holder or is reported as lost. Method:
 * three real agents, and a role whose actions hang on the first holder, which is killed.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { Site, until } from '../rig/index.ts'

const site = new Site({ t })

const SOURCE = site.path('ledger.ts')
const STARTS = site.path('starts')
const ORDERS = Array.from({ length: 40 }, (_, at) => `order-${at}`)

writeFileSync(STARTS, '')
writeFileSync(
  SOURCE,
  `import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

const input = z.object({ hangsOn: z.string().optional() })

async function run ({ hangsOn }, { task, self, signal }) {
  appendFileSync(${JSON.stringify(STARTS)}, task + '\\n')
  if (self.name === hangsOn) await once(signal, 'abort')
}

export const role = defineRole({
  name: 'ledger', version: '1.0.0', holders: 'one', config: z.object({}), select: () => 0, reconcile () {},
  actions: { book: { input, run }, pay: { input, run, repeatable: false } }
})
`
)

await site.voters(3)
await site.a.run('role enable', SOURCE, '--timeout', '60s')
const probe = await site.a.run('task run ledger book --json')
const holder: string = JSON.parse(probe).item.ledger[0].by
const survivor = holder === 'a' ? 'b' : 'a'
const { client } = site.node(survivor)

const startsOf = (prefix: string): readonly string[] =>
  readFileSync(STARTS, 'utf8')
    .split('\n')
    .filter(task => task.startsWith(prefix))
const lostTasks = async () => (await client.call('problem-list', {})).items.filter(one => one.type === 'task-lost')

async function addOrders(ids: readonly string[]): Promise<void> {
  for (const id of ids) {
    const input = id === 'order-9' ? { hangsOn: holder } : {}
    await client.call('task-add', { body: { id, role: 'ledger', action: 'book', queue: 'p', input } })
  }
}

await t.test('a queue goes on in order on the next holder, with the runs of a cron job', async t => {
  await addOrders(ORDERS.slice(0, 20))
  await site.node(survivor).run('task run ledger pay --id payment --detach -i', JSON.stringify({ hangsOn: holder }))
  await site.node(survivor).run(`task run ledger book --id pinned --queue p --detach --on ${holder}`)
  await site.node(survivor).run('cron add sums', '* * * * * *', 'ledger', 'book', '--queue', 'p')
  await until('a tick', async () => (await client.call('cron-show', { params: { name: 'sums' } })).item.runs > 0)
  await site.node(survivor).run('cron pause sums')
  await site.node(survivor).run('cron run sums --detach')
  await until('both actions to hang', () => startsOf('order-9').length > 0 && startsOf('payment').length > 0)
  await site.node(holder).kill()
  await site.leader()
  await addOrders(ORDERS.slice(20))
  await site.node(survivor).run('task wait order-39')
  t.strictSame(startsOf('order'), [...ORDERS.slice(0, 10), ...ORDERS.slice(9)], 'only the interrupted one is repeated')
  t.equal(startsOf('sums').length, 2)
})

await t.test('a task that has followed its role is listed under the node that ran it', async t => {
  const { items: rows } = await client.call('ledger-list', { query: { member: holder, state: 'done' } })
  t.strictSame(
    rows.slice(1).map(({ task }) => task),
    ORDERS.slice(0, 9)
  )
  const { items: tasks } = await client.call('task-list', { query: { selector: `node=${holder},queue=p,state=done` } })
  t.strictSame(
    tasks.map(({ id }) => id),
    ORDERS.slice(0, 9)
  )
})

await t.test('repeating an ID adds nothing, whether its task follows the role or is fixed to a node', async t => {
  for (const id of ['order-0', 'pinned']) {
    t.match(await site.node(survivor).run(`task run ledger book --id ${id} --queue p --detach`), 'was added before')
  }
})

await t.test('tasks that could not follow are problems until they are retried or cancelled', async t => {
  await until('both problems', async () => (await lostTasks()).length === 2)
  const { stdout } = await site.node(survivor).try('problems')
  t.match(stdout, 'task pinned (ledger book) never ran')
  t.match(stdout, 'task payment (ledger pay) has no result')
  await site.node(survivor).run('task retry pinned')
  await site.node(survivor).run('task wait pinned')
  await site.node(survivor).run('task cancel payment')
  await until('their end', async () => (await lostTasks()).length === 0)
  t.strictSame([...startsOf('pinned'), ...startsOf('payment')], ['pinned', 'payment'], 'each has started once')
})
