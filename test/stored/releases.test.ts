/**
 * Goal: what any release has stored opens with today's agent, complete and unchanged. Method: the data that each
 * release has written is checked in, with what it showed.
 *
 * Roles: all.
 */
import { execFileSync } from 'node:child_process'
import { globSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import t, { type Test } from 'tap'
import { clocksUnavailable } from '../rig/hosts/clock.ts'
import { type Node, Site, unavailable, until } from '../rig/index.ts'
import { RELEASES, type Version } from '../rig/old-release.ts'
import { appsUnavailable } from '../rig/steps/applications.ts'
import {
  appendForm,
  keysInStore,
  NOTES,
  RECOVERY_KEY,
  REPOSITORY,
  readNote,
  WIDE_KEYS,
  wideEvent
} from './all-roles.ts'
import {
  addStoredNode,
  COMPLETE,
  type FILES,
  fileOf,
  HOME,
  historyOf,
  type Recorded,
  type RecordedState,
  SECRET,
  shownLists,
  storedFields,
  typeInside,
  WITH_APPLICATION
} from './stored-node.ts'

const ARCHIVE_BYTES_MAX = 1_000_000
const skip = unavailable('unshare', 'nsenter', 'mount', 'ip') || clocksUnavailable()
const skipComplete = skip || appsUnavailable() || unavailable('sshd', 'btrfs', 'restic')

const OF_SHIPPED_ROLES = [
  ['dns query www.hive.test', /192\.0\.2\.7/],
  ['service list', /web.*8080/]
] as const
const OF_ALL_ROLES = [
  ['route list', /notes\.test.*web\.test\/api/s],
  ['certificate list', /notes\.test/],
  ['user show ada', /50 ?GB/]
] as const

/** A consumer that is new, and so gets every stored form. */
const LATE_READER = `import { DatabaseSync } from 'node:sqlite'
import { defineRole, inSqlite } from '@hivemind/role'
import { z } from 'zod'
export const role = defineRole({
  name: 'late', version: '1.0.0', holders: 'one',
  consumes: {
    all: inSqlite(() => new DatabaseSync('${HOME}/late.db'), { form: z.record(z.string(), z.int()) }, (event, db) => {
      db.prepare('INSERT INTO seen VALUES (?)').run(Object.keys(event.payload).length)
    }, { from: 'oldest', setup: 'CREATE TABLE IF NOT EXISTS seen (keys INTEGER)' })
  }
})`

interface Opened {
  readonly site: Site
  readonly node: Node
  readonly recorded: Recorded
}

function extract(site: Site, version: Version, file: keyof typeof FILES, ...names: readonly string[]): void {
  execFileSync('tar', ['--extract', '--file', fileOf(version, file), '-C', site.directory, ...names])
}

/** @param names - of the files to take from the data directory's archive; by default all */
async function prepare(t: Test, version: Version, ...names: readonly string[]): Promise<Opened> {
  const site = new Site({ t, each: () => ({ clock: '+0' }) })
  const node = await addStoredNode(site)
  t.teardown(async () => await typeInside(node, 'agent stop --processes --guests --wait 3m').catch(() => {}))
  extract(site, version, 'dataDirectory', ...names)
  if (WITH_APPLICATION.includes(version)) extract(site, version, 'repository')
  const recorded: Recorded = JSON.parse(readFileSync(site.path('recorded.json'), 'utf8'))
  // Agents start a minute after the recording. Otherwise its tokens and tasks would have expired by now.
  const offset = Math.round((recorded.atMs - Date.now()) / 1_000) + 60
  node.setClock(offset < 0 ? `${offset}` : `+${offset}`)
  return { site, node, recorded }
}

async function showsStored(t: Test, node: Node, lines: ReadonlyArray<readonly [string, RegExp]>): Promise<void> {
  for (const [line, stored] of lines)
    await t.resolves(
      until(line, async () => stored.test(await typeInside(node, line))),
      `${line} shows what was stored`
    )
}

type Lists = Recorded['lists']

/** Today's roles add a secret, and fields to a volume of 0.1.3. That volume must keep all that it had. */
function withoutMigrations(t: Test, shown: Lists, stored: Lists): readonly [Lists, Lists] {
  const volumeIn = (lists: Lists) => lists['resource list']?.find(({ name }) => name === 'volume.notes_data')
  const { version: _version, ...volume } = volumeIn(stored) ?? {}
  t.hasStrict(volumeIn(shown), { ...volume, kind: 'vm' }, 'the volume keeps its fields')
  const migrated: readonly unknown[] = ['volume.notes_data', 'placement.transfer-holders']
  const rest = (lists: Lists): Lists =>
    Object.fromEntries(
      Object.entries(lists).map(([line, rows]) => [line, rows.filter(({ name }) => !migrated.includes(name))])
    )
  return [rest(shown), rest(stored)]
}

async function useBasicData(t: Test, version: Version, { site, node, recorded }: Opened): Promise<void> {
  const { lists, history, accessToken } = recorded
  const read = (name: string): string => readFileSync(site.path(name), 'utf8')
  t.strictSame(await historyOf(node, history.entries.length), history, 'the log and its hash are unchanged')
  await typeInside(node, 'resource create guest new')
  const greetings = 'hello ada,hello grace,hello new'
  await t.resolves(
    until('the greetings', () => read('greetings') === greetings),
    'the role of the team works'
  )
  await typeInside(node, 'resource remove guest/new --yes')
  const [shown, stored] = [storedFields(await shownLists(node, version), version), storedFields(lists, version)]
  const [now, before] = version === '0.1.3' ? withoutMigrations(t, shown, stored) : [shown, stored]
  t.strictSame(now, before, 'the state is what the release has shown')

  await t.rejects(typeInside(node, 'resource create server web-2 -d {"ip":"10.0.0.6"}'), /HIVE_KEY_/, 'the key is held')
  await t.rejects(typeInside(node, 'resource create server web-2 -d {}'), /definition\.ip/, 'the schema applies')
  await showsStored(t, node, OF_SHIPPED_ROLES)
  if (accessToken === null) return
  await typeInside(node, 'task run greeter reveal')
  t.equal(read('secret'), SECRET, 'the role reads its secret')
  const identity = await typeInside(node, 'auth whoami', { env: { HIVEMIND_TOKEN: accessToken } })
  t.match(identity, /^token +laptop, operator,/m, 'the agent knows the access token')
}

async function servesWideEvent(t: Test, node: Node, env = {}): Promise<void> {
  const { items } = JSON.parse(await typeInside(node, 'log tail --type form -o json', { env }))
  t.ok(JSON.stringify(items[1]?.payload) === JSON.stringify(wideEvent()), 'the wide event is served whole')
}

async function useAllRoles(t: Test, { site, node }: Opened): Promise<void> {
  await t.resolves(
    until('all shipped roles', async () => {
      const { items } = await node.client.call('role-list')
      const ready = items.filter(({ here }) => here?.state === 'ready').map(({ name }) => name)
      const waiting = SHIPPED_ROLES.map(({ name }) => name).filter(name => !ready.includes(name))
      if (waiting.length > 0) throw new Error(`not ready: ${waiting.join(', ')}`)
      return true
    })
  )
  await showsStored(t, node, OF_ALL_ROLES)
  await servesWideEvent(t, node)
  await appendForm(node, { one: 1, two: 2 })
  site.write('late/index.ts', LATE_READER)
  await typeInside(node, `role enable ${HOME}/late --on a`)
  for (const store of ['forms', 'totals', 'late'])
    t.strictSame(await keysInStore(site, store, 3), [1, WIDE_KEYS, 2], `the store ${store} has each event once`)
}

async function useApplication(t: Test, { site, node }: Opened): Promise<void> {
  const note = async (): Promise<string> => await until('the application', () => readNote(node))
  const greeting = (): Promise<string> => typeInside(node, 'app exec notes web -- /bin/busybox env')
  t.equal(await note(), NOTES.newest, 'the volume has its newest data')
  await typeInside(node, 'upgrade finish')
  const file = readFileSync(site.path('notes/compose.yaml'), 'utf8')
  site.write('notes/compose.yaml', file.replace('    mem_limit:', '    environment: [GREETING=hello]\n    mem_limit:'))
  await typeInside(node, `apply -f ${HOME}/notes/compose.yaml --yes --wait 5m`)
  t.match(await greeting(), /^GREETING=hello$/m)
  t.equal(await note(), NOTES.newest, 'an update keeps the volume')
  await typeInside(node, 'app rollback notes --yes --wait 5m')
  t.notMatch(await greeting(), 'GREETING')
  t.equal(await note(), NOTES.newest, 'and so does a rollback')
}

async function joinNode(t: Test, version: Version, { node }: Opened): Promise<void> {
  const env = { HIVEMIND_DATA_DIR: `${HOME}/b` }
  const token = JSON.parse(await typeInside(node, 'join-token create -o json')).item.token
  const stateOf = async (given = {}): Promise<string> => {
    const { appliedIndex, stateHash } = JSON.parse(await typeInside(node, 'debug state -o json', given)).item
    return `${stateHash} at ${appliedIndex}`
  }
  try {
    const line = `join 127.0.0.1:7400 --name b --listen 127.0.0.1:7401 --token ${token} --wait 3m`
    await typeInside(node, line, { env, prefix: node.prefix, beside: node.adoptAgent().pid })
    await t.resolves(
      until('the same state', async () => (await stateOf()) === (await stateOf({ env }))),
      'a new node joins, and has the same state hash'
    )
    if (COMPLETE.includes(version)) await servesWideEvent(t, node, env)
  } finally {
    await typeInside(node, 'agent stop', { env })
  }
}

t.test('no archive is larger than 1 MB', async t => {
  for (const file of globSync('*/*.gz', { cwd: import.meta.dirname }))
    t.ok(statSync(join(import.meta.dirname, file)).size <= ARCHIVE_BYTES_MAX, file)
})

for (const version of Object.keys(RELEASES) as Version[]) {
  const hasApplication = WITH_APPLICATION.includes(version)
  t.test(`the data directory of ${version} opens`, { skip: hasApplication ? skipComplete : skip }, async t => {
    const opened = await prepare(t, version)
    await typeInside(opened.node, 'agent start --wait 3m', { prefix: opened.node.prefix })
    await useBasicData(t, version, opened)
    if (COMPLETE.includes(version)) await useAllRoles(t, opened)
    if (hasApplication) await useApplication(t, opened)
    await joinNode(t, version, opened)
  })

  t.test(`the cluster backup of ${version} is replayed to the recorded state`, { skip }, async t => {
    const { site, node } = await prepare(t, version, './recorded.json', ...(hasApplication ? ['./recovery.key'] : []))
    extract(site, version, 'clusterBackup')
    const state: RecordedState = JSON.parse(readFileSync(fileOf(version, 'state'), 'utf8'))
    const key = hasApplication ? ` --recovery-key-file ${RECOVERY_KEY}` : ''
    const line = `backup verify ${HOME}/cluster.hivebak${key} --wait 3m -o json`
    const { ok, meta, checks } = JSON.parse(await typeInside(node, line)).item
    t.hasStrict({ ok, meta }, { ok: true, meta: { ...state, base: { index: 0 } } }, 'from the first entry on')
    t.equal(checks.find(({ check }: { check: string }) => check.startsWith('state hash')).found, state.stateHash)
  })
}

for (const version of WITH_APPLICATION) {
  t.test(`the repository of ${version} restores the cluster and its volume`, { skip: skipComplete }, async t => {
    const { node } = await prepare(t, version, './recorded.json', './recovery.key')
    const own = '--name a --listen 127.0.0.1:7400'
    await typeInside(node, `backup restore ${REPOSITORY} --recovery-key-file ${RECOVERY_KEY} ${own}`, {
      prefix: node.prefix
    })
    await typeInside(node, 'app restore notes --yes --wait 5m')
    t.equal(await readNote(node), NOTES.saved)
    if (COMPLETE.includes(version)) await servesWideEvent(t, node)
  })
}
