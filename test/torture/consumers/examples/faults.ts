/** The faults that aim at the examples: databases that go back, broken transactions, and nodes that come and go. */
import { setTimeout as pause } from 'node:timers/promises'

import { until } from '../../../rig/until.ts'
import { NODES, SPARE_HOST, workingHolder } from '../site.ts'
import { type Fault, killed, move, othersThan, pick, type Stage, senderOf, successorOf, unplugged } from '../stage.ts'
import { auditBooks, auditMeters, auditNodes, billAnotherReport, untilLogged } from './audit.ts'
import { EXAMPLES } from './deployment.ts'

/** When billing sends this, its charges are inserted and their invoices are in the log. */
export const ADVANCE = 'hivemind_consumers SET position'

/** Kill an agent until the log has its failure and the work is done. Then wait until the log has its return. */
async function whileFailed(stage: Stage, name: string, work?: () => Promise<void>): Promise<void> {
  const {
    site,
    workload: { laws }
  } = stage
  const { id } = await site.node(name).client.status()
  const logged = (event: string): Promise<void> =>
    untilLogged(stage, `${event} of ${name}`, () => laws.history.findLast(({ node }) => node === id)?.event === event)
  await killed(site, name, () => logged('node:failed').then(work))
  await logged('node:returned')
}

/** The next batch meets the older copy, so only the check of the previous position can notice the loss. */
const rewindBusy: Fault = stage =>
  stage.workload.without('fillers', async () => {
    const { billing } = stage.examples
    await billAnotherReport(stage)
    await billing.copy()
    await billAnotherReport(stage)
    await billing.replaceByCopy()
    await billAnotherReport(stage)
    return 'billing has made up for the lost charges'
  })

/** The copies end with recent events, so the log covers them. They lack some charges, and the return of a node. */
const rewindIdle: Fault = stage =>
  stage.workload.without('fillers', async () => {
    const {
      site,
      workload,
      examples: { billing, inventory },
      chance
    } = stage
    const events = (): number => workload.laws.charges.length + workload.laws.history.length
    // A meter counts from its first reading, so one that began while the nodes are idle would never report.
    await untilLogged(stage, 'a report of each meter', () => NODES.every(node => workload.laws.totals.has(node)))
    await whileFailed(stage, pick(chance, othersThan((await site.leader()).name)), async () => {
      await auditBooks(stage)
      for (const database of [billing, inventory]) await database.copy()
    })
    await auditNodes(stage)
    await stage.examples.visitHosts()
    return await stage.examples.withoutUsage(async () => {
      await auditMeters(stage)
      await auditBooks(stage)
      const before = events()
      for (const database of [billing, inventory]) await database.replaceByCopy()
      await auditBooks(stage)
      return events() === before ? 'billing and inventory have caught up without a new event' : null
    })
  })

/** The server hears nothing more, not even that the connection has ended, so only its own timeout frees the lock. */
const loseLink: Fault = async ({ site, server, examples }) => {
  const statement = await server.proxy.hold(ADVANCE, 'billing')
  const node = senderOf(site, statement)
  const startMs = performance.now()
  const locking = await server.query(`select from pg_stat_activity
    where datname = 'billing' and state = 'idle in transaction' and backend_xid is not null`)
  const before = (await examples.books()).charges.length
  await unplugged(site, node, () =>
    until(`a charge by the successor of ${node}`, async () => {
      await pause(500)
      return (await examples.books()).charges.length > before
    })
  )
  statement.drop()
  const seconds = Math.round((performance.now() - startMs) / 1_000)
  return locking.length > 0 ? `billing went on without ${node} after ${seconds} s` : null
}

const loseCommitAnswer: Fault = async ({ site, server }) => {
  const commit = await server.proxy.hold('COMMIT', 'billing')
  return (await commit.run()).includes('COMMIT') ? `billing on ${senderOf(site, commit)}` : null
}

const moveExamples: Fault = async ({ site, chance }) => {
  const moves = []
  for (const { elected } of EXAMPLES) {
    const from = await workingHolder(site, elected)
    await move(site, elected, pick(chance, othersThan(from)))
    moves.push(`${elected} to ${await successorOf(site, elected, from)}`)
  }
  return moves.join(', ')
}

/** No log has the event that created the first user, so the node can get that user only from a resource. */
const joinLate: Fault = async stage => {
  const { site, workload, chance } = stage
  for (const node of NODES) {
    await untilLogged(
      stage,
      `${node} to compact its log`,
      async () => (await site.node(node).client.status()).firstIndex > workload.firstUserIndex
    )
  }
  const { name, client } = await site.join(`${SPARE_HOST}-${workload.readIndex}`, NODES[0])
  await auditNodes(stage, [...NODES, name])
  await whileFailed(stage, name)
  await auditNodes(stage, [...NODES, name])
  await auditMeters(stage, [name])
  const leaves = pick(chance, [true, false])
  if (leaves) await site.node(name).run('leave --yes')
  else {
    await site.node(name).kill()
    await site.a.run('node remove', name, '--yes')
  }
  client.close()
  site.nodes.delete(name)
  return `${name} joined, failed, returned and ${leaves ? 'left' : 'was removed'}`
}

export const EXAMPLE_FAULTS = {
  'database-rewound': rewindBusy,
  'database-rewound-idle': rewindIdle,
  'link-lost': loseLink,
  'commit-unanswered': loseCommitAnswer,
  'examples-moved': moveExamples,
  'node-joined-late': joinLate
} as const
