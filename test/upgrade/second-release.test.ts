/**
 * Goal: a cluster of release 0.1.1 (data format 2) is upgraded node by node, and all its data stays. Its roles get new
 * manifests at the end, which clients do not notice. Method: real agents of that release run the shipped roles and one
 * of a team.
 *
 * Roles: all.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { get } from '../rig/clients/steady-clients.ts'
import { until } from '../rig/until.ts'
import { requireRelease } from './cluster/require-release.ts'

const old = requireRelease('0.1.1')
const upgrade = await import('./cluster/upgrade-steps.ts')
const { clientsGoOn, site, hivemind, json, showsAll, step } = upgrade

t.test('a cluster of 0.1.1 stores data of every kind', async t => {
  await upgrade.startCluster(old)
  await upgrade.recordData(t)
})

step('nodes of both releases work together', async t => await upgrade.upgradeTwoNodes(t, '0.1.1'))
step('the other nodes are upgraded, and all data is complete', upgrade.upgradeOtherNodes)
step('secrets, people, names and users still work', upgrade.useSecretsAndUsers)

step('roles that release 0.1.1 has enabled report their problems and metrics', async t => {
  await upgrade.startClients()
  await upgrade.raiseProblem(t)
})

const GUARDED = ['route', 'add', 'guarded.test', '--to', 'service:shop', '--allow', '192.0.2.0/24']

step('a new field of a route waits until the upgrade is finished', async t => {
  const definition = JSON.stringify({ host: 'guarded.test', to: ['service:shop'], allow: ['192.0.2.0/24'] })
  for (const words of [
    GUARDED,
    [...GUARDED, '--dry-run'],
    ['resource', 'create', 'route', 'guarded', '-d', definition]
  ])
    await t.rejects(hivemind('new', 'a', words), /"allow" of route.* is new in this release.*hivemind upgrade finish/s)
  await showsAll(t, 'new', 'a', 'nothing has changed')
  await until('the problem', async () => {
    const { items = [] } = await json('new', 'c', 'problems')
    const [only, other] = items.filter(({ type }) => type === 'upgrade-unfinished')
    return other === undefined && only?.['object'] === 'cluster' && /\bnginx\b/.test(String(only['cause']))
  })
})

step('upgrade finish gives the shipped roles their manifests, and clients notice nothing', async t => {
  const { client } = site.a
  const roles = async () => (await client.call('role-list')).items
  const nginxPids = (): readonly string[] =>
    ['a', 'b'].map(node => readFileSync(join(site.node(node).dataDir, 'roles/nginx/nginx.pid'), 'utf8'))
  const before = await roles()
  const pids = nginxPids()
  await clientsGoOn(t, 'the steps before')
  const { item } = await json<{ roles: string[] }>('new', 'b', 'upgrade finish')
  t.comment(`updated ${item.roles.join(', ')}`)
  t.ok(item.roles.includes('nginx'))
  await clientsGoOn(t, 'upgrade finish')
  upgrade.stopClients()
  t.same(nginxPids(), pids)
  await showsAll(t, 'new', 'a', 'all data stays')
  const after = await roles()
  for (const { name, members, selector, config, revision } of before) {
    const updates = item.roles.includes(name) ? 1 : 0
    t.hasStrict(
      after.find(one => one.name === name),
      { members, selector, config, revision: revision + updates },
      name
    )
  }
  t.notOk(item.roles.includes('app'), 'the role of the team is not touched')
  t.same((await json('new', 'c', 'upgrade finish')).item['roles'], [], 'it can be repeated')
  await until(
    'the end of the problem',
    async () => !/upgrade-unfinished/.test(await hivemind('new', 'c', ['problems']))
  )
  await hivemind('new', 'a', GUARDED)
  await until('the guarded route', async () =>
    /^403 /.test(await get({ host: site.network.ip('b'), port: 8080, headers: { host: 'guarded.test' } }))
  )
})

step('the role of the team keeps its name, its kind and its commands', upgrade.useRoleOfTeam)
step('the old program changes the upgraded cluster', upgrade.changeWithOldProgram)
