/**
 * Goal: whichever process is killed at whichever step of an order, a guest ends up as ordered: one process, one disk.
 * Method: real agents with the role `hypervisor`, whose guests are small processes; kill -9 of role, agent or holder.
 *
 * GUEST_ROUNDS sets the number of rounds through all orders, and GUEST_FIRST the first one. 17 rounds have every
 * moment.
 *
 * Roles: hypervisor.
 */
import t from 'tap'
import { isAlive, Site, until } from '../rig/index.ts'
import { carryOut, defineGuest, killsOf, removeGuest, startHypervisors, startKilledAgents, VERBS } from './guests.ts'

const ROUNDS = Number(process.env['GUEST_ROUNDS'] ?? 1)
const FIRST = Number(process.env['GUEST_FIRST'] ?? 0)

const site = new Site({ t })

t.test('a guest survives the end of any process', async t => {
  await startHypervisors(site)
  for (let round = FIRST; round < FIRST + ROUNDS; round++) {
    const id = await defineGuest(site)
    for (const [at, verb] of VERBS.entries()) {
      const kills = killsOf(verb)
      const kill = kills[(round + 2 * at) % kills.length] ?? null
      const startedMs = Date.now()
      const problems = await carryOut(site, id, verb, kill)
      const moment = `${kill?.victim} killed ${kill?.when} ${kill?.step}`
      t.same(problems, [], `round ${round}, ${verb.name}: ${moment}, ${Date.now() - startedMs} ms`)
      if (problems.length > 0) return
    }
    await removeGuest(site)
  }
})

t.test('a node with a guest is not removed before a drain has moved it', async t => {
  await startKilledAgents(site)
  await site.join('d', 'a')
  await site.a.run('node tag d disks=big')
  await site.a.run('vm define db --driver sleeper --memory 8M --node-tags disks=big')
  await until('the report of d', async () => /^d +ready /m.test((await site.a.try('vm nodes')).stdout))
  await site.a.run('vm provision db --name db')
  const refusal = { code: 6, stderr: /"d" has the data of vm\/db/ }
  t.match(await site.a.try('node remove d --yes'), refusal)
  t.match(await site.d.try('leave --yes'), refusal)
  await t.rejects(site.a.client.call('member-remove', { params: { name: 'd' } }), {
    code: 'HIVE_MEMBER_DATA'
  })
  t.match(await site.a.try('node drain d --wait-guests 1s'), { code: 10, stderr: /vm\/db is still on d/ })
  t.match(await site.d.try('agent reset --yes'), { code: 6, stderr: /an agent is running/ })

  await site.a.run('node remove d --yes --force --reason burnt')
  await until('the end of d', async () => !isAlive(site.d.pid))
  await site.d.run('agent reset --yes')
  await site.join('d', 'a')
  await until('db to be found', async () => /stopped +d /.test((await site.a.try('vm list --name db')).stdout))

  await site.a.run('node tag b disks=big')
  await site.a.run('node drain d')
  t.match((await site.a.try('vm list --name db')).stdout, / b /)
  t.match(await site.a.try('node remove d --yes'), { code: 0 })
})

t.test('a guest without volumes is reinstalled elsewhere once its dead node is fenced', async t => {
  const listed = async (): Promise<string> => (await site.a.try('vm list --name box')).stdout
  await site.join('e', 'a')
  await site.a.run('node tag e place=box')
  await site.a.run('vm define box --driver sleeper --memory 8M --node-tags place=box')
  await until('the report of e', async () => /^e +ready /m.test((await site.a.try('vm nodes')).stdout))
  await site.a.run('vm provision box --name box')
  await site.a.run('node tag b place=box')
  await site.node('e').kill()
  await until('the loss of e', async () => /unknown/.test(await listed()))
  t.match(await site.a.try('vm provision box --name box --wait 1s'), { code: 1 }, 'e may still run it')
  t.match(await listed(), / e /)

  const { remedy } = await until('its problem', async () =>
    (await site.a.problems()).find(({ object }) => object === 'vm/box')
  )
  t.match(remedy, /hivemind vm fence e .*hivemind vm provision box --name box/)
  await site.a.run('vm fence e --reason unplugged')
  await site.a.run('vm provision box --name box')
  await site.a.run('vm start box')
  t.match(await listed(), /running +b /)

  await site.node('e').start()
  await until('the return of e', async () => /^e +ready /m.test((await site.a.try('vm nodes')).stdout))
  t.match(await listed(), /running +b /)
  await site.a.run('vm stop box')
})
