/**
 * `npm run record:data -- VERSION...`: lets releases write their folders here. Each has the data directory of a single
 * voter, with a snapshot and a log after it, the code of a team's role, and what the release has shown of its data.
 * Beside it are a backup of the cluster, and the hash of its state.
 *
 * Needs root and the git history. Runs agents, cp and tar.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { chmodSync, globSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type Node, Site, until } from '../rig/index.ts'
import { oldRelease, RELEASES, type Version } from '../rig/old-release.ts'
import { addWideEvent, deploy, enableApplicationRoles, fillAllRoles } from './all-roles.ts'
import {
  addStoredNode,
  COMPLETE,
  fileOf,
  HOME,
  hasAccessControl,
  historyOf,
  type Recorded,
  type RecordedState,
  SECRET,
  shownLists,
  typeInside,
  WITH_APPLICATION
} from './stored-node.ts'

/** An idle agent takes a snapshot once a thousand entries have come. */
const EVENTS_BEFORE_SNAPSHOT = 1_000
/** No agent reads the first two, and tar cannot store sockets. */
const LEFT_OUT = ['data/agent.log', 'data/compile-cache', 'data/roles/*/*.sock']

/** As a team wrote it for the first release. */
const roleFor = (version: Version): string => `import { writeFile } from 'node:fs/promises'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'

export const role = defineRole({
  name: 'greeter', version: '1.0.0', holders: 'every',
  watches: { resources: ['guest'] },${hasAccessControl(version) ? "\n  secrets: ['token']," : ''}
  config: z.object({ word: z.string() }),
  select: ({ resources }) => resources.map(({ name }) => name).sort(),
  reconcile: (guests, { config }) =>
    writeFile('${HOME}/greetings', guests.map(name => config.word + ' ' + name).join()),
  actions: {
    reveal: {
      input: z.object({}),
      run: async (_, { secret }) => await writeFile('${HOME}/secret', await secret?.('token') ?? '')
    }
  }
})
`

async function append(node: Node, payloads: readonly unknown[]): Promise<void> {
  await typeInside(node, 'log append --type counted -', { input: payloads.map(one => JSON.stringify(one)).join('\n') })
}

/** What the snapshot will have. */
async function fillState(node: Node, version: Version): Promise<void> {
  mkdirSync(join(node.dataDir, '../greeter'))
  writeFileSync(join(node.dataDir, '../greeter/index.ts'), roleFor(version))
  if (hasAccessControl(version)) {
    await typeInside(node, 'secret set token --roles greeter', { input: 'its first value' })
    await typeInside(node, 'person add ann --permission admin')
  }
  for (const line of [
    'kind define server {"type":"object","required":["ip"],"properties":{"ip":{"type":"string","key":"ip"}}}',
    'resource create server web-1 -d {"ip":"10.0.0.5"} --parent a --tags zone=ams',
    'resource create guest ada -d {"languages":["en","日本語"],"height":1.65,"title":null}',
    'resource create guest gone',
    'key claim port-a/8080 --holder shop',
    'config set members.failed remove-after=72h',
    'join-token create --uses 5 --ttl 30d',
    'role enable host',
    'role enable dns --config {"zone":"hive.test","listen":"127.0.0.1:7453"}',
    `role enable ${HOME}/greeter --config {"word":"hello"}`,
    'epoch bump --reason second --yes'
  ])
    await typeInside(node, line)
  // `role enable` of the first releases returns before the role is ready.
  for (const line of ['service register web --port 8080', 'dns set www.hive.test A 192.0.2.7'])
    await until(line, async () => await typeInside(node, line))
}

/** What only the log will have. @returns an access token */
async function changeState(node: Node, version: Version): Promise<string | null> {
  await append(node, [{ text: 'after the snapshot: ü€😀', list: [1.5, null, true] }])
  for (const line of [
    'resource change server/web-1 -d {"ip":"10.0.0.6"}',
    'resource create guest grace',
    'resource remove guest/gone --yes',
    'node tag a zone=ams ssd',
    'cron add monthly @monthly greeter reveal --catch-up skip'
  ])
    await typeInside(node, line)
  await typeInside(node, 'task run greeter reveal')
  if (!hasAccessControl(version)) return null
  await typeInside(node, 'secret set token --roles greeter', { input: SECRET })
  return (await typeInside(node, 'access-token create laptop --person ann --permission operator')).trim()
}

async function saveCluster(node: Node, version: Version): Promise<void> {
  await typeInside(node, `backup save ${HOME}/cluster.hivebak`)
  const { item } = JSON.parse(await typeInside(node, `backup inspect ${HOME}/cluster.hivebak -o json`))
  const { index, stateHash, chain }: RecordedState = item.meta
  writeFileSync(fileOf(version, 'state'), `${JSON.stringify({ index, stateHash, chain }, null, 2)}\n`)
}

async function write(site: Site, version: Version): Promise<Recorded> {
  const node = await addStoredNode(site)
  const isComplete = COMPLETE.includes(version)
  const hasApplication = WITH_APPLICATION.includes(version)
  const snapshots = (): number =>
    readFileSync(join(node.dataDir, 'agent.log'), 'utf8').split('snapshot taken').length - 1
  let recorded: Recorded
  await typeInside(node, 'init --name a --cluster stored --listen 127.0.0.1:7400 --wait 3m')
  try {
    await fillState(node, version)
    if (isComplete) await fillAllRoles(site, node)
    else if (hasApplication) {
      await enableApplicationRoles(node)
      await deploy(site, node)
    }
    await append(
      node,
      Array.from({ length: EVENTS_BEFORE_SNAPSHOT }, (_, at) => at + 1)
    )
    await until('a snapshot', () => snapshots() === 1)
    const accessToken = await changeState(node, version)
    if (isComplete) await addWideEvent(site, node)
    await saveCluster(node, version)
    recorded = { lists: await shownLists(node, version), history: await historyOf(node), accessToken, atMs: Date.now() }
  } finally {
    await typeInside(node, hasApplication ? 'agent stop --processes --guests --wait 3m' : 'agent stop')
  }
  if (snapshots() !== 1) throw new Error('a second snapshot has left no entries that only the log has')
  return recorded
}

/** @throws {Error} if a file names a folder of this machine */
function checkPaths(folder: string, paths: readonly string[]): void {
  const patterns = paths.flatMap(path => ['-e', `${realpathSync(path)}/`])
  const { status, stdout } = spawnSync('grep', ['-rlF', '--devices=skip', ...patterns, folder], { encoding: 'utf8' })
  if (status !== 1) throw new Error(`these files have one of the paths ${paths.join(', ')}:\n${stdout}`)
}

/** Move files of a folder into an archive. */
function pack(archive: string, folder: string, name: string): void {
  const form = ['--use-compress-program=gzip -9', '--sparse', '--sort=name', '--numeric-owner']
  execFileSync('tar', ['--create', ...form, '--file', archive, '-C', folder, name])
  rmSync(join(folder, name), { recursive: true })
}

async function record(version: Version, scratch: string): Promise<void> {
  const old = oldRelease(RELEASES[version])
  if (old === null) throw new Error(`the history does not contain release ${version}`)
  await using site = new Site({ each: () => ({ hivemind: old.hivemind }) })
  const written = site.directory
  chmodSync(written, 0o755) // The archive keeps this mode.
  const packed = join(scratch, 'packed')
  mkdirSync(dirname(fileOf(version, 'dataDirectory')), { recursive: true })
  site.write('recorded.json', JSON.stringify(await write(site, version)))
  // The role must write the last two again under the agent that is tested.
  for (const name of globSync([...LEFT_OUT, 'greetings', 'secret'], { cwd: written }))
    rmSync(join(written, name), { recursive: true })
  // The log and the disks reserve their space with zeros.
  execFileSync('cp', ['--archive', '--sparse=always', written, packed])
  checkPaths(packed, [old.root, join(import.meta.dirname, '../..'), written, scratch, homedir()])
  if (WITH_APPLICATION.includes(version)) pack(fileOf(version, 'repository'), packed, 'repository')
  pack(fileOf(version, 'clusterBackup'), packed, 'cluster.hivebak')
  pack(fileOf(version, 'dataDirectory'), packed, '.')
}

const isRelease = (word: string): word is Version => word in RELEASES
const wanted = process.argv.slice(2)
if (wanted.length === 0 || !wanted.every(isRelease))
  throw new Error(`expected some of ${Object.keys(RELEASES).join(', ')}, found "${wanted.join(' ')}"`)

for (const version of wanted) {
  const scratch = mkdtempSync(join(tmpdir(), 'hm-'))
  try {
    await record(version, scratch)
    process.stdout.write(`recorded ${version}\n`)
  } finally {
    rmSync(scratch, { recursive: true })
  }
}
