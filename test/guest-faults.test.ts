/**
 * Goal: whichever process is killed at whichever step of an order, a guest ends up as ordered: one process, one disk.
 * Method: real agents with the role `hypervisor`, whose guests are small processes; kill -9 of role, agent or holder.
 *
 * GUEST_ROUNDS sets the number of rounds through all orders, and GUEST_FIRST the first one. 17 rounds have every
 * moment.
 */
import t from 'tap'
import { GuestCluster, killsOf, VERBS } from './faults/guests.ts'

const ROUNDS = Number(process.env['GUEST_ROUNDS'] ?? 1)
const FIRST = Number(process.env['GUEST_FIRST'] ?? 0)

const cluster = new GuestCluster()
t.teardown(() => cluster.fleet.stop())

t.test('a guest survives the end of any process', async t => {
  await cluster.start()
  for (let round = FIRST; round < FIRST + ROUNDS; round++) {
    await cluster.define()
    for (const [at, verb] of VERBS.entries()) {
      const kills = killsOf(verb)
      const kill = kills[(round + 2 * at) % kills.length] ?? null
      const startedMs = Date.now()
      const problems = await cluster.carryOut(verb, kill)
      const moment = `${kill?.victim} killed ${kill?.when} ${kill?.step}`
      t.same(problems, [], `round ${round}, ${verb.name}: ${moment}, ${Date.now() - startedMs} ms`)
      if (problems.length > 0) return
    }
    await cluster.remove()
  }
})
