/**
 * Goal: a cluster of release 0.1.2 (data format 3) is upgraded node by node; its clients notice nothing, and all its
 * data stays. Method: real agents of that release run the shipped roles, one of a team, and an application with a
 * volume. Web clients, ssh sessions and clients of a guest and of the application go on during the upgrade.
 *
 * Roles: all.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { get } from '../support/clients.ts'
import { until } from '../support/fleet.ts'
import type { Release } from './installations.ts'
import { requireRelease } from './require-release.ts'

const old = requireRelease('0.1.2')
const upgrade = await import('./upgrade-steps.ts')
const { cluster, hivemind, json, step } = upgrade
const FILE = cluster.path('notes/compose.yaml')

/** Each start of the service adds a line to a file in its volume, which it serves. */
const composeOf = (version: string): string => `name: notes
services:
  web:
    image: box
    command: [/bin/busybox, sh, -c, "echo start ${version} >> /data/index.html; exec /bin/busybox httpd -f -h /data"]
    mem_limit: 32M
    stop_signal: SIGKILL
    storage_opt: { size: 64M }
    volumes: ["data:/data"]
    x-hivemind: { route: notes.test, port: 80 }
volumes: { data: {} }
`

async function apply (release: Release, version: string): Promise<unknown> {
  writeFileSync(FILE, composeOf(version))
  return (await json(release, 'a', `apply -f ${FILE} --yes --wait 5m`)).item
}

const notes = async (): Promise<string> =>
  await get({ host: cluster.ip('b'), port: 8080, headers: { host: 'notes.test' } })

t.test('a cluster of 0.1.2 serves its clients', async t => {
  await upgrade.startCluster(old)
  mkdirSync(cluster.path('notes'))
  t.match(await apply('old', 'one'), { outcome: 'serving', release: 1 })
  await upgrade.addClient('the application', notes, /^200 start one\n$/)
  await upgrade.startClients()
  await upgrade.recordData(t, { 'hive:app list': ['app', 'serving'], 'volume list': ['name', 'node', 'containers'] })
})

step('nodes of both releases work together', async t => await upgrade.upgradeTwoNodes(t, '0.1.2'))
step('the other nodes are upgraded, and all data is complete', upgrade.upgradeOtherNodes)
step('secrets, people, names and users still work', upgrade.useSecretsAndUsers)
step('roles that release 0.1.2 has enabled report their problems and metrics', upgrade.raiseProblem)

step('the upgrade is finished, and clients notice nothing', async t => {
  await hivemind('new', 'b', ['upgrade', 'finish'])
  await upgrade.clientsGoOn(t, 'upgrade finish')
  await upgrade.showsAll(t, 'new', 'a', 'all data stays')
})

step('the unchanged file of the application changes nothing', async t => {
  t.match(await apply('new', 'one'), { changed: false, outcome: 'serving', release: 1 })
  await upgrade.clientsGoOn(t, 'apply')
  upgrade.stopClients()
})

step('the next release of the application finds the data in its volume', async t => {
  t.match(await apply('new', 'two'), { outcome: 'serving', release: 2 })
  t.equal(await until('its answer', async () => /^200 .*two.*/s.exec(await notes())?.[0]), '200 start one\nstart two\n')
})

step('the role of the team keeps its name, its kind and its commands', upgrade.useRoleOfTeam)
step('the old program changes the upgraded cluster', upgrade.changeWithOldProgram)

step('the application is removed, and its volume stays', async t => {
  await hivemind('new', 'a', ['hive:app', 'remove', 'notes', '--yes'])
  await until('the end of its replica', async () => !/notes\.web/.test(await hivemind('new', 'a', ['vm', 'list'])))
  t.match(await hivemind('new', 'a', ['volume', 'list']), /notes_data/)
})
