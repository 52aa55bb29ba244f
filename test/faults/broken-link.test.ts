/**
 * Goal: a link that stays broken moves roles, and every node says so. Method: three voters and two other members in
 * network namespaces. The voter `c` and the member `d` drop the packets of the leader `a`.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { expectOk, networkUnavailable, Site, until } from '../rig/index.ts'

const HOSTS = [...'abcde']

const sourceOf = (name: string, degraded: string): string => `import { defineRole } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: '${name}', version: '1.0.0', holders: 'one', degraded: '${degraded}', config: z.object({}),
  select: () => 0, reconcile () {}
})
`

t.test('a cluster works around broken links, and names them', { skip: networkUnavailable() }, async t => {
  const site = new Site({ t, network: { hosts: HOSTS } })
  const { network } = site
  const roleOn = async (on: string, name: string) =>
    (await site.node(on).client.call('role-list')).items.find(role => role.name === name)
  await site.voters(3)
  for (const name of 'de') await site.join(name, 'a')
  const directory = t.testdir()
  for (const [name, degraded, nodes] of [
    ['leased', 'stop', 'c,e'],
    ['unleased', 'continue', 'c,e'],
    ['pinned', 'stop', 'd']
  ] as const) {
    const file = join(directory, `${name}.ts`)
    writeFileSync(file, sourceOf(name, degraded))
    await site.a.run(`role enable ${file} --on ${nodes}`)
    await site.a.run(`role move ${name} ${nodes[0]}`)
  }
  await site.a.run('cp transfer a')

  // While `b` has a broken link too, no voter is a better leader.
  network.cut([
    ['a', 'c'],
    ['a', 'd'],
    ['b', 'd']
  ])
  for (const name of ['leased', 'unleased']) {
    await until(
      `${name} to run on e alone`,
      async () => (await roleOn('e', name))?.here?.state === 'ready' && (await roleOn('c', name))?.here === null
    )
  }
  for (const on of 'abce') {
    await until(`${on} to name the link`, async () =>
      /voter (a has no connection to c|c has no connection to a)/.test((await site.node(on).try('problems')).stdout)
    )
    t.match(
      (await site.node(on).try('status')).stdout,
      /tolerates 0 failures.*voters a and c cannot reach each other/s,
      on
    )
  }
  t.match((await site.c.try('status')).stdout, 'c does not reach the leader a, which other voters follow')
  await until('e to count no holder on d', async () => (await roleOn('e', 'pinned'))?.holdingCount === 0)
  await until('the broken link to explain the missing holder', async () => {
    const { items } = await site.a.client.call('problem-list')
    return items.find(({ type }) => type === 'no-holder')?.causedBy?.type === 'link-broken'
  })
  t.match((await site.a.try('problems')).stdout.split('\n')[0], 'link-broken')
  t.match((await site.b.try('role move leased c')).stderr, 'c does not reach the leader')
  t.match((await site.node('e').try('cp peers')).stdout, /^c .* cut off from a/m)

  network.cut([
    ['a', 'c'],
    ['a', 'd']
  ])
  await until('b to lead', async () => (await site.c.client.status()).leader?.name === 'b')
  await until('the role to run on d again', async () => (await roleOn('d', 'pinned'))?.here?.state === 'ready')
  t.notMatch(expectOk(await site.b.try('cp add e')).stderr, 'has no connection')
  t.match(expectOk(await site.b.try('cp add d')).stderr, 'warning: d has no connection to a.')

  network.cut([])
  await until('the problems to end', async () => (await site.b.try('status')).stdout.includes('HEALTHY'))
})
