/**
 * Goal: no acknowledged event is lost or duplicated when the leader, and later every agent, is killed with SIGKILL, and
 * all members end with the same hash chain. Method: three real voters and a plain member; clients write through all of
 * them while processes are killed.
 */
import t from 'tap'
import { convergedLogs } from '../rig/clients/logs.ts'
import { appendNumbers, firstDifference, logErrors, newLedger } from '../rig/clients/writers.ts'
import { Site } from '../rig/index.ts'

const site = new Site({ t })

t.test('killing the leader during 1,000 appends loses and duplicates nothing', async t => {
  await site.voters(3)
  await site.join('d', 'b')
  const agents = [...site.nodes.values()]
  const ledger = newLedger()
  for (const cycle of [0, 1]) {
    const leader = await site.leader()
    const survivors = agents.filter(agent => agent !== leader).map(agent => agent.client)
    let killing: Promise<void> | null = null
    await appendNumbers(survivors, ledger, {
      first: cycle * 1_000,
      count: 1_000,
      inFlight: 16,
      deadlineMs: 30_000,
      // On a busy machine an election can outlast the 1.2 s after which agents refuse writes.
      whileDegraded: 'wait',
      between: count => {
        if (count >= cycle * 1_000 + 500) killing ??= site.node(leader.name).kill()
      }
    })
    await killing
    await site.node(leader.name).start()
  }
  t.equal(ledger.acknowledged.size, 2_000, 'every append is acknowledged in the end')
  const exports = await convergedLogs(agents)
  for (const [at, rows] of exports.entries()) {
    t.same(logErrors(ledger, rows), [], `the log of ${agents[at]?.name} matches the ledger`)
    t.equal(
      firstDifference(exports[0] ?? [], rows),
      null,
      `${agents[at]?.name} has the same chain as ${agents[0]?.name}`
    )
  }
})

t.test('killing all agents at once loses no acknowledged event', async t => {
  const agents = [...site.nodes.values()]
  const ledger = newLedger()
  let killing: Promise<unknown> | null = null
  await appendNumbers(
    agents.map(agent => agent.client),
    ledger,
    {
      first: 10_000,
      count: 600,
      inFlight: 16,
      deadlineMs: 1_500,
      whileDegraded: 'wait',
      between: count => {
        if (count >= 300) killing ??= Promise.all(agents.map(agent => site.node(agent.name).kill()))
      }
    }
  )
  await killing
  t.ok(ledger.acknowledged.size >= 300, 'some events were acknowledged before the end')
  await Promise.all(agents.map(agent => site.node(agent.name).start()))
  await site.leader()
  for (const rows of await convergedLogs(agents)) t.same(logErrors(ledger, rows), [])
})
