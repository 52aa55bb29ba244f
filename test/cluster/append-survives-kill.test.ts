/**
 * Goal: no acknowledged event is lost or duplicated when the leader, and later every agent, is killed with SIGKILL, and
 * all members end with the same hash chain. Method: three real voters and a plain member; clients write through all of
 * them while processes are killed.
 */
import t from 'tap'
import { Fleet } from '../rig/fleet.ts'
import { convergedLogs } from '../rig/clients/logs.ts'
import { appendNumbers, firstDifference, logErrors, newLedger } from '../rig/clients/writers.ts'

const fleet = new Fleet()
t.teardown(() => fleet.stop())

t.test('killing the leader during 1,000 appends loses and duplicates nothing', async t => {
  await fleet.voters(3)
  await fleet.join('d', 'b')
  const agents = [...fleet.agents.values()]
  const ledger = newLedger()
  for (const cycle of [0, 1]) {
    const leader = await fleet.leader()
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
        if (count >= cycle * 1_000 + 500) killing ??= fleet.kill(leader.name)
      }
    })
    await killing
    await fleet.start(leader.name)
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
  const agents = [...fleet.agents.values()]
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
        if (count >= 300) killing ??= Promise.all(agents.map(agent => fleet.kill(agent.name)))
      }
    }
  )
  await killing
  t.ok(ledger.acknowledged.size >= 300, 'some events were acknowledged before the end')
  await Promise.all(agents.map(agent => fleet.start(agent.name)))
  await fleet.leader()
  for (const rows of await convergedLogs(agents)) t.same(logErrors(ledger, rows), [])
})
