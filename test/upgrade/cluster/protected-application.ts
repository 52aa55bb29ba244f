/**
 * The upgrade of a cluster whose application has a volume with backups and a standby, as releases since 0.1.3 have.
 *
 * Load it only after `requireRelease`, like `upgrade-steps.ts`.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import type { Test } from 'tap'
import { get } from '../../rig/clients/steady-clients.ts'
import { expectOk, run, until } from '../../rig/index.ts'
import type { Release } from '../../rig/installations.ts'
import type { OldRelease, Version } from '../../rig/old-release.ts'
import * as upgrade from './upgrade-steps.ts'

const { site, hivemind, json, step } = upgrade
const VARIABLES = { NOTES_KEY: 'a key' }

/** The service serves the files of its volume. */
const composeOf = (version: string, volume: string): string => `name: notes
services:
  web:
    image: box
    command: [/bin/busybox, sh, -c, ": >> /data/index.html; exec /bin/busybox httpd -f -h /data"]
    environment: { VERSION: ${version}, KEY: "\${NOTES_KEY}" }
    mem_limit: 32M
    stop_signal: SIGKILL
    storage_opt: { size: 64M }
    volumes: ["${volume}:/data"]
    x-hivemind: { route: notes.test, port: 80 }
volumes:
  ${volume}: { x-hivemind: { backup: daily, standby: 10s, size: 64M } }
`

/** Save a Compose file in the folder of its application, and apply it. @returns the result of the rollout */
export async function applyText(release: Release, app: string, text: string, env: object = {}): Promise<unknown> {
  const file = site.path(`${app}/compose.yaml`)
  mkdirSync(site.path(app), { recursive: true })
  writeFileSync(file, text)
  const output = await hivemind(release, 'a', ['apply', '-f', file, '--yes', '--wait', '5m', '-o', 'json'], env)
  return JSON.parse(output).item
}

const apply = async (release: Release, version: string, volume = 'data', env: object = VARIABLES): Promise<unknown> =>
  await applyText(release, 'notes', composeOf(version, volume), env)

export async function refuseForgottenBackups(t: Test): Promise<void> {
  const unprotected = composeOf('one', 'data').replace('backup: daily, standby: 10s, ', '')
  const option = '--accept unprotects:notes/data,unprotects:notes/data/standby'
  await t.rejects(applyText('new', 'notes', unprotected, VARIABLES), new RegExp(option))
}

export const type = async (release: Release, line: string): Promise<string> =>
  await hivemind(release, 'a', line.split(' '))

async function write(release: Release, note: string): Promise<void> {
  const exec = ['hive:app', 'exec', 'notes', 'web', '--data-dir', site.a.dataDir]
  const command = ['/bin/busybox', 'sh', '-c', `echo ${note} > /data/index.html`]
  expectOk(await run([...exec, '--', ...command], upgrade.programs.hivemind(release)))
}

/** @param auth - NAME:PASSWORD */
export const request = async (host = 'notes.test', auth?: string): Promise<string> =>
  await get({ host: site.network.ip('b'), port: 8080, headers: { host }, auth })

const nodeOfVolume = async (): Promise<unknown> =>
  (await json<ReadonlyArray<{ readonly name: string; readonly node: string }>>('new', 'a', 'volume list')).item.find(
    ({ name }) => name === 'notes_data'
  )?.node

/** @param storeMore - adds what only later releases have, before the clients start */
export async function start(t: Test, old: OldRelease, storeMore?: () => Promise<void>): Promise<void> {
  await upgrade.startCluster(old)
  mkdirSync(site.path('repository'))
  site.write('recovery.key', String((await json('old', 'a', 'secret rotate')).item['recoveryKey']))
  await type('old', `backup enable ${site.path('repository')} --recovery-key-file ${site.path('recovery.key')}`)
  t.hasStrict(await apply('old', 'one'), { outcome: 'serving', release: 1 })
  await write('old', 'saved')
  await type('old', 'hive:app backup notes')
  await write('old', 'copied')
  await until('the standby', async () => /notes_data.* old/.test(await type('old', 'volume list')))
  await storeMore?.()
  await upgrade.addClient('the application', request, /^200 copied\n$/)
  await upgrade.startClients()
  await upgrade.recordData(t, {
    'hive:app list': ['app', 'serving'],
    'volume list': ['name', 'node', 'size', 'containers']
  })
}

/** The steps up to `upgrade finish`, during which the clients go on. */
export function addUpgradeSteps(from: Version, whileMixed?: (t: Test) => Promise<void>): void {
  step('nodes of both releases work together', async t => {
    await upgrade.upgradeTwoNodes(t, from)
    for (const release of ['old', 'new'] as const) t.hasStrict(await apply(release, 'one'), { changed: false }, release)
    await whileMixed?.(t)
  })

  step('the other nodes are upgraded, and all data is complete', upgrade.upgradeOtherNodes)
  step('secrets, people, names and users still work', upgrade.useSecretsAndUsers)
  step(`roles that release ${from} has enabled report their problems and metrics`, upgrade.raiseProblem)

  step('the upgrade is finished, and the unchanged file of the application changes nothing', async t => {
    await hivemind('new', 'b', ['upgrade', 'finish'])
    await upgrade.clientsGoOn(t, 'upgrade finish')
    t.hasStrict(await apply('new', 'one'), { changed: false, outcome: 'serving', release: 1 })
    await upgrade.showsAll(t, 'new', 'a', 'all data stays')
    await upgrade.clientsGoOn(t, 'apply')
    upgrade.stopClients()
  })
}

/** The steps that use what the old release has stored. */
export function addDataSteps(from: Version): void {
  step(`the release that ${from} has made loses neither its volume nor the value of a variable`, async t => {
    await t.rejects(apply('new', 'one', 'renamed'), /--empty renamed/)
    await t.rejects(apply('new', 'one', 'data', {}), /NOTES_KEY/)
  })

  step(`the standby that ${from} has made takes over, with the newest data`, async t => {
    const before = await nodeOfVolume()
    await write('new', 'promoted')
    await type('new', 'volume promote notes_data --yes')
    t.not(await nodeOfVolume(), before)
    t.equal(await request(), '200 promoted\n')
  })

  step(`the backup that ${from} has made is restored, and its repository takes new ones`, async t => {
    await type('new', 'hive:app restore notes --yes --wait 5m')
    t.equal(await request(), '200 saved\n')
    t.match(await type('new', 'hive:app backup notes'), /backed up notes_data/)
  })

  step('the next release of the application finds the data in its volume', async t => {
    t.hasStrict(await apply('old', 'two'), { changed: true, outcome: 'serving' })
    t.equal(await request(), '200 saved\n')
  })

  step('the role of the team keeps its name, its kind and its commands', upgrade.useRoleOfTeam)
  step('the old program changes the upgraded cluster', upgrade.changeWithOldProgram)

  step('the application is removed, and its volume stays', async t => {
    await type('new', 'hive:app remove notes --yes')
    await until('the end of its replica', async () => !/notes\.web/.test(await type('new', 'vm list')))
    t.match(await type('new', 'volume list'), /notes_data/)
  })
}
