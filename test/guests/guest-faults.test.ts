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
import { expectOk, isAlive, until } from '../rig/fleet.ts'
import { GuestCluster, killsOf, VERBS } from './guests.ts'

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

t.test('a node with a guest is not removed before a drain has moved it', async t => {
  const { fleet } = cluster
  const hivemind = async (line: string, node = 'a') => await fleet.run(node, line.split(' '))
  await cluster.restart()
  await fleet.join('d', 'a')
  expectOk(await hivemind('node tag d disks=big'))
  expectOk(await hivemind('vm define db --driver sleeper --memory 8M --node-tags disks=big'))
  await until('the report of d', async () => /^d +ready /m.test((await hivemind('vm nodes')).stdout))
  expectOk(await hivemind('vm provision db --name db'))
  const refusal = { code: 6, stderr: /"d" has the data of vm\/db/ }
  t.match(await hivemind('node remove d --yes'), refusal)
  t.match(await hivemind('leave --yes', 'd'), refusal)
  await t.rejects(fleet.agent('a').client.call('member-remove', { params: { name: 'd' } }), {
    code: 'HIVE_MEMBER_DATA'
  })
  t.match(await hivemind('node drain d --wait-guests 1s'), { code: 10, stderr: /vm\/db is still on d/ })
  t.match(await hivemind('agent reset --yes', 'd'), { code: 6, stderr: /an agent is running/ })

  expectOk(await hivemind('node remove d --yes --force --reason burnt'))
  await until('the end of d', async () => !isAlive(fleet.agent('d').pid))
  expectOk(await hivemind('agent reset --yes', 'd'))
  await fleet.join('d', 'a')
  await until('db to be found', async () => /stopped +d /.test((await hivemind('vm list --name db')).stdout))

  expectOk(await hivemind('node tag b disks=big'))
  expectOk(await hivemind('node drain d'))
  t.match((await hivemind('vm list --name db')).stdout, / b /)
  t.match(await hivemind('node remove d --yes'), { code: 0 })
})

t.test('a guest without volumes is reinstalled elsewhere once its dead node is fenced', async t => {
  const { fleet } = cluster
  const hivemind = async (line: string) => await fleet.run('a', line.split(' '))
  const listed = async (): Promise<string> => (await hivemind('vm list --name box')).stdout
  await fleet.join('e', 'a')
  expectOk(await hivemind('node tag e place=box'))
  expectOk(await hivemind('vm define box --driver sleeper --memory 8M --node-tags place=box'))
  await until('the report of e', async () => /^e +ready /m.test((await hivemind('vm nodes')).stdout))
  expectOk(await hivemind('vm provision box --name box'))
  expectOk(await hivemind('node tag b place=box'))
  await fleet.kill('e')
  await until('the loss of e', async () => /unknown/.test(await listed()))
  t.match(await hivemind('vm provision box --name box --wait 1s'), { code: 1 }, 'e may still run it')
  t.match(await listed(), / e /)

  const { remedy } = await until('its problem', async () =>
    (await fleet.agent('a').client.call('problem-list', {})).items.find(({ object }) => object === 'vm/box')
  )
  t.match(remedy, /hivemind vm fence e .*hivemind vm provision box --name box/)
  expectOk(await hivemind('vm fence e --reason unplugged'))
  expectOk(await hivemind('vm provision box --name box'))
  expectOk(await hivemind('vm start box'))
  t.match(await listed(), /running +b /)

  await fleet.start('e')
  await until('the return of e', async () => /^e +ready /m.test((await hivemind('vm nodes')).stdout))
  t.match(await listed(), /running +b /)
  expectOk(await hivemind('vm stop box'))
})
