/**
 * Time of `user usage --month` for 5,000 users, and the size of 24 months of their totals. Limits: 2 s, and 10 MB.
 *
 * The view of `accounts` first runs in this process under a simulated clock. Every user has traffic on every proxy.
 * That gives the history, and the time to add up the reports of all proxies. A real agent then gets the history, and
 * answers the whole command. `--users 5000`, `--proxies 20`.
 */
import { mock } from 'node:test'
import { parseArgs } from 'node:util'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import { addMonths, oldestKeptMonth, pastMonths, previousMonth } from '@hivemind/system'
import { unsavedParts } from '../../packages/roles/ssh-proxy/src/accounts/usage/usage-log.ts'
import { trackAccounts } from '../../packages/roles/ssh-proxy/src/accounts/view.ts'
import { USAGE, usageFacts } from '../../packages/roles/ssh-proxy/src/shared/accounting.ts'
import { expectOk, Site } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'

const REPORT_MS_MAX = 2_000
const HISTORY_BYTES_MAX = 10e6
const MONTHLY_BYTES = 50e9
const NONE = { put: [], drop: [] }

const { values } = parseArgs({
  options: { users: { type: 'string', default: '5000' }, proxies: { type: 'string', default: '20' } }
})
const users = Array.from(
  { length: Number(values.users) },
  (_, index): ResourceRow => ({
    id: `R${index}`,
    kind: 'user',
    name: `customer-${index}`,
    definition: {},
    tags: {},
    parent: '',
    keys: [],
    version: 1
  })
)
const now = Date.now()

/** The proxies and their reports just after the end of a month. */
function proxiesAfter(month: string, count: number) {
  const at = Date.parse(addMonths(month, 1))
  const usage = { days: { [`${month}-01`]: MONTHLY_BYTES }, sessions: 1, bytes: at }
  const facts = usageFacts({ users: Object.fromEntries(users.map(({ name }) => [name, usage])), counted: {} }, at)
  const ids = Array.from({ length: count }, (_, index) => `N${index}`)
  return {
    resources: NONE,
    members: { ...NONE, put: ids.map(id => ({ id, name: id, addresses: [], reachable: true })) },
    feeds: { ...NONE, put: ids.map(origin => ({ topic: USAGE, origin, boot: 1, seq: at, at, facts })) }
  }
}

async function slowestOfFive(work: () => Promise<unknown>): Promise<number> {
  let slowestMs = 0
  for (let run = 0; run < 5; run++) {
    const startMs = performance.now()
    await work()
    slowestMs = Math.max(slowestMs, performance.now() - startMs)
  }
  return slowestMs
}

const tracker = trackAccounts()
tracker.apply({ members: NONE, feeds: NONE, resources: { put: users, drop: [] } })
const { usage } = tracker.view({ self: { id: 'a', name: 'a' }, degraded: false })
const history = new Map<string, ResourceRow>()

/** Nothing expires within 24 months, so every write creates or changes a resource. */
function write(facts: readonly RoleFact[]): void {
  const put = facts.map(({ body }) => body as ResourceRow).map(row => ({ ...history.get(row.id), ...row }))
  for (const row of put) history.set(row.id, row)
  tracker.apply({ members: NONE, feeds: NONE, resources: { put, drop: [] } })
}

/** Without the role's budget, which would spread this over hours. */
function saveAll(time: number): void {
  for (const [node, report] of usage.reports)
    write(unsavedParts({ node }, usage.usageIn(report), usage.saved.ofNode(node), time).map(part => part.write(time)))
}

// A closed month has the same size for any number of proxies, so one is enough here.
for (const month of pastMonths(oldestKeptMonth(now), now)) {
  mock.timers.enable({ apis: ['Date'], now: Date.parse(addMonths(month, 1)) })
  tracker.apply(proxiesAfter(month, 1))
  write(usage.history.plan(Date.now()))
  saveAll(Date.now())
  write(usage.history.plan(Date.now()))
  mock.timers.reset()
}
const resources = [...users, ...history.values()]
const historyBytes = JSON.stringify([...history.values()]).length
const lastMonth = previousMonth(now)
tracker.apply(proxiesAfter(lastMonth, Number(values.proxies)))
saveAll(now)
const sumMs = await slowestOfFive(async () => users.map(({ name }) => usage.reportersIn(lastMonth, name)))

const site = new Site()
try {
  const { client } = await site.init()
  const left = resources.values()
  await Promise.all(
    Array.from({ length: 16 }, async () => {
      for (const { kind, name, definition } of left)
        await client.call('resource-create', { body: { kind, name, definition: definition as Record<string, never> } })
    })
  )
  await site.a.run('role enable accounts --timeout 60s')
  const commandMs = await slowestOfFive(async () => {
    const { stdout } = expectOk(await site.a.try('user usage --month', oldestKeptMonth(now), '-o', 'csv'))
    const found = stdout.split(`,${MONTHLY_BYTES},`).length - 1
    if (found !== users.length) throw new Error(`the report has ${found} right totals, expected ${users.length}`)
  })
  const isMet = commandMs + sumMs <= REPORT_MS_MAX && historyBytes <= HISTORY_BYTES_MAX
  if (!isMet) process.exitCode = 1
  console.log(
    [
      `| ${users.length} users | slowest of 5 |`,
      '|---|---|',
      `| the command for a closed month | ${commandMs.toFixed(0)} ms |`,
      `| adding up ${values.proxies} proxies for an open month | ${sumMs.toFixed(0)} ms |`,
      `| the state of 24 months | ${(historyBytes / 1e6).toFixed(1)} MB |`,
      `limits: ${REPORT_MS_MAX} ms for both, ${HISTORY_BYTES_MAX / 1e6} MB; ${isMet ? 'met' : 'not met'}`,
      loadAverageText()
    ].join('\n')
  )
} finally {
  await site.stop()
}
