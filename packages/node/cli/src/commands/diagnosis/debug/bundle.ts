/**
 * Collects a debug bundle and writes its archive. A part that cannot be collected is noted in the manifest.
 *
 * The local part needs no agent: it reads the data directory and /proc. The part about the cluster uses only routes
 * that a viewer may read without a quorum. Its calls go out in three rounds, so it ends within three timeouts.
 */
import { closeSync, lstatSync, openSync, readdirSync, readFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { freemem, loadavg, release, totalmem, uptime } from 'node:os'
import { join, resolve } from 'node:path'
import type { Client, ClusterProblem, LogRow, Member } from '@hivemind/api'
import { EXIT, type ExitCode, formatSize, HivemindError } from '@hivemind/base'
import { type Context, errorOf, isLocal, throwIfInterrupted, usageError } from '@hivemind/command'
import { splitWords } from '@hivemind/command/input'
import { lastError, readSettings, runningPid } from '@hivemind/command/local-agent'
import { printable, STDOUT, showFileResult, standardOutput } from '@hivemind/command/output'
import { readIfAny } from '@hivemind/system'
import { readAgentLog } from '@hivemind/system/agent-log'
import { localChecks } from '../../../agent/local-checks.ts'
import { writeArchive } from '../../../archive.ts'
import { VERSION } from '../../../version.ts'
import { FIELDS, NEVER_INCLUDED, NODES_MAX, pickFields } from './bundle-fields.ts'

/** @param given - the operand FILE */
export async function writeBundle(context: Context, given: string | undefined, on: string): Promise<ExitCode> {
  const createdAt = new Date().toISOString()
  const folder = `hivemind-debug-${createdAt.replace(/[-:]|\.\d+/g, '')}`
  const file = given === STDOUT ? given : resolve(given ?? `${folder}.tar.gz`)
  const output = file === STDOUT ? standardOutput(context, 'binary') : createFile(file)
  try {
    const bundle = await collect(context, splitWords(on))
    const manifest = manifestOf(bundle, createdAt)
    const files = [...bundle.files, { path: 'manifest.json', content: Buffer.from(JSON.stringify(manifest, null, 2)) }]
    const archive = (await writeArchive(
      files.map(({ path, content }) => ({ path: `${folder}/${path}`, file: content, isProgram: false })),
      Infinity
    )) as Buffer
    if (typeof output === 'number') writeFileSync(output, archive)
    else await output(archive)
    const { missing, complete } = manifest
    const summary = `${files.length} files, ${formatSize(archive.length)}`
    showFileResult(context, file, {
      kind: 'DebugBundle',
      item: { file, bytes: archive.length, ...manifest },
      text: () => [`${file}: ${summary}${complete ? '' : '; incomplete'}`, ...missing.map(missingLine)].join('\n')
    })
    return complete ? EXIT.ok : EXIT.partial
  } catch (error) {
    if (file !== STDOUT) rmSync(file, { force: true })
    throw error
  } finally {
    if (typeof output === 'number') closeSync(output)
  }
}

const missingLine = ({ path, why }: MissingPart): string => printable(`  not collected: ${path}: ${why}`)

/** Create the file first, so that a wrong path fails at once. This follows no link and replaces no file. */
function createFile(file: string): number {
  try {
    return openSync(file, 'wx', 0o600)
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    const hint = 'Choose another file name.'
    if (code === 'EEXIST') throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `${file} exists`, { hint }), { cause })
    throw usageError(`${file} cannot be created: ${code}`, hint)
  }
}

async function collect(context: Context, nodes: readonly string[]): Promise<BundleContents> {
  const { location, progress, io } = context
  io.cleansUp = true
  const bundle = new BundleContents()
  progress.step('collecting')
  if (isLocal(location)) await collectLocal(bundle, location.dataDir)
  const call = async (route: 'status', args = {}): Promise<unknown> =>
    await (await context.client()).call(route, args, { signal: io.stop })
  await collectCluster(bundle, call as Client['call'], nodes)
  throwIfInterrupted(io.stop, 'No bundle was written.')
  // Without anything to report, the error of the agent is the better answer.
  if (bundle.files.length === 0) await call('status')
  return bundle
}

function manifestOf({ files, missing }: BundleContents, createdAt: string) {
  const byPath = (one: { path: string }, other: { path: string }): number => (one.path < other.path ? -1 : 1)
  return {
    createdAt,
    version: VERSION,
    nodeVersion: process.versions.node,
    platform: `${process.platform} ${process.arch}`,
    complete: missing.length === 0,
    missing: missing.toSorted(byPath),
    files: files.toSorted(byPath).map(({ path, about, content }) => ({ path, about, bytes: content.length })),
    neverIncluded: NEVER_INCLUDED
  }
}

interface BundleFile {
  readonly path: string
  readonly about: string
  readonly content: Buffer
}

/** `why` is an error code or a fixed text, since the message of an error may have any text in it. */
interface MissingPart {
  readonly path: string
  readonly why: string
}

/** The limit for all files together, before compression. */
const BYTES_MAX = 64 * 1024 * 1024
const ITEMS_MAX = 10_000

class BundleContents {
  readonly files: BundleFile[] = []
  readonly missing: MissingPart[] = []
  #bytes = 0

  /** Add text as it is, a list as NDJSON if the path says so, and everything else as JSON. */
  add(path: string, about: string, value: unknown): void {
    const isCut = Array.isArray(value) && value.length > ITEMS_MAX
    const content = Buffer.from(textOf(path, isCut ? value.slice(0, ITEMS_MAX) : value))
    if (this.#bytes + content.length > BYTES_MAX) return this.lack(path, 'the bundle has reached its size limit')
    if (isCut) this.lack(path, `it contains only the first ${ITEMS_MAX} of ${value.length} items`)
    this.#bytes += content.length
    this.files.push({ path, about, content })
  }

  lack(path: string, why: string): void {
    this.missing.push({ path, why })
  }

  /** Run `find`. If it fails, record the path as missing and return null. */
  async attempt<Found>(path: string, find: () => Found | Promise<Found>): Promise<Found | null> {
    try {
      return await find()
    } catch (error) {
      const { code, name } = error as NodeJS.ErrnoException
      this.lack(path, error instanceof HivemindError ? error.code : (code ?? name))
      return null
    }
  }

  async collect(path: string, about: string, find: () => unknown): Promise<void> {
    await this.attempt(path, async () => this.add(path, about, await find()))
  }
}

function textOf(path: string, value: unknown): string {
  if (typeof value === 'string') return value
  if (path.endsWith('.ndjson') && Array.isArray(value)) return value.map(item => `${JSON.stringify(item)}\n`).join('')
  return `${JSON.stringify(value, null, 2)}\n`
}

const LOG_ABOUT = "The last lines of the agent's log, limited to known messages and fields."
const NO_LOG = 'there is no agent.log to read, and no journal for the service'

const PROCESS_FIELDS = /^(State|Threads|VmRSS|VmHWM|VmSwap|FDSize):\s+(.*)$/gm

async function collectLocal(bundle: BundleContents, dataDir: string): Promise<void> {
  await bundle.collect('local/checks.json', 'The local checks of hivemind doctor.', async () =>
    pickFields(await localChecks(dataDir), 'name verdict')
  )
  await bundle.collect('local/agent.json', 'The settings of the agent.', () =>
    pickFields(readSettings(dataDir), FIELDS.agentJson)
  )
  await bundle.collect('local/files.json', 'Names, sizes and modes in the data directory.', () => filesIn(dataDir))
  await bundle.collect('local/process.json', "The agent's process, its last error, and the load.", () =>
    processOf(dataDir)
  )
  const log = await readAgentLog(dataDir)
  if (log === null) bundle.lack('local/log.ndjson', NO_LOG)
  else bundle.add('local/log.ndjson', LOG_ABOUT, log)
}

const filesIn = (dataDir: string): readonly object[] =>
  readdirSync(dataDir).flatMap(name => {
    const found = lstatSync(join(dataDir, name), { throwIfNoEntry: false })
    return found === undefined
      ? []
      : [{ name, bytes: found.size, mode: found.mode.toString(8), changedAt: found.mtime }]
  })

function processOf(dataDir: string): object {
  const pid = runningPid(dataDir)
  const { bavail, bsize } = statfsSync(dataDir)
  const status = pid === null ? '' : (readIfAny(`/proc/${pid}/status`) ?? '')
  return {
    pid,
    ...Object.fromEntries([...status.matchAll(PROCESS_FIELDS)].map(([, name, value]) => [name, value])),
    waitsIn: pid === null ? null : waitChannelOf(pid),
    lastError: lastError(dataDir)?.code ?? null,
    kernel: release(),
    uptimeSeconds: uptime(),
    load: loadavg(),
    memoryBytes: totalmem(),
    freeMemoryBytes: freemem(),
    freeDiskBytes: bavail * bsize
  }
}

/** The function of Linux in which the main thread sleeps, which tells a hanging disk from a busy agent. */
function waitChannelOf(pid: number): string | null {
  try {
    return readFileSync(`/proc/${pid}/wchan`, 'utf8')
  } catch {
    return null
  }
}

const ENTRIES = 1_000

type Call = Client['call']

/** @param named - the nodes to ask; by default this one, the voters, and others up to the limit */
async function collectCluster(bundle: BundleContents, call: Call, named: readonly string[]): Promise<void> {
  const status = await bundle.attempt('cluster/', async () => await call('status'))
  if (status === null) return bundle.lack('nodes/', 'the agent does not answer')
  bundle.add('cluster/status.json', 'The status as seen by the queried agent.', {
    ...(pickFields(status.item, FIELDS.status) as object),
    meta: pickFields(status.meta, '* stale degraded')
  })
  await Promise.all([
    collectNodes(bundle, call, status.item.name, named),
    collectRoles(bundle, call),
    collectLists(bundle, call)
  ])
}

async function collectLists(bundle: BundleContents, call: Call): Promise<void> {
  const list = async (name: string, about: string, fields: string, reply: Promise<{ items: unknown }>): Promise<void> =>
    await bundle.collect(`cluster/${name}.json`, about, async () => pickFields((await reply).items, fields))
  await Promise.all([
    list('control-plane', 'Voters and learners.', FIELDS.controlPlane, call('control-plane-list')),
    list('settings', 'The settings of the cluster.', FIELDS.settings, call('config-list')),
    list('processes', 'Processes and their states.', FIELDS.processes, call('process-list')),
    list('tasks', 'The latest tasks and their states.', FIELDS.tasks, call('task-list')),
    bundle.collect('cluster/problems.json', 'Problems, without their texts.', async () => {
      const { items, complete } = await call('problem-list')
      if (!complete) bundle.lack('cluster/problems.json', 'no voter answered, so it covers one node only')
      return items.map(problemOf)
    }),
    bundle.collect('cluster/entries.ndjson', 'The last entries of the replicated log, without contents.', async () =>
      (await call('log-read', { query: { tail: ENTRIES, limit: ENTRIES, consistency: 'stale' } })).items.map(entryOf)
    )
  ])
}

/** The object of a role's problem is left out, because a role may put any text there. */
const problemOf = (problem: ClusterProblem): object => ({
  ...(pickFields(problem, FIELDS.problems) as object),
  ...(problem.role === '' && { object: problem.object })
})

/** The type of an event is left out, because a user may put any text there. */
const entryOf = (row: LogRow): object => ({
  ...(pickFields(row, FIELDS.entries) as object),
  ...(row.kind !== 'event' && { type: row.type })
})

async function collectRoles(bundle: BundleContents, call: Call): Promise<void> {
  const roles = await bundle.attempt('cluster/roles.json', async () => (await call('role-list')).items)
  if (roles === null) return
  bundle.add('cluster/roles.json', 'Roles and their holders.', pickFields(roles, FIELDS.roles))
  await Promise.all(
    roles.map(async ({ name }) => {
      const path = `cluster/roles/${encodeURIComponent(name)}.json`
      await bundle.collect(path, 'The state of the role on its nodes.', async () => {
        const { items } = await call('role-nodes', { params: { name } })
        const silent = items.filter(({ problem }) => problem !== undefined).map(({ node }) => node)
        if (silent.length > 0) bundle.lack(path, `no answer from ${silent.join(', ')}`)
        return pickFields(items, FIELDS.roleNodes)
      })
    })
  )
}

async function collectNodes(bundle: BundleContents, call: Call, self: string, named: readonly string[]): Promise<void> {
  const members = await bundle.attempt('cluster/members.json', async () => (await call('member-list')).items)
  if (members !== null) bundle.add('cluster/members.json', 'The members.', pickFields(members, FIELDS.members))
  const rank = ({ raft, condition }: Member): number => (raft !== 'none' ? 0 : condition === 'unreachable' ? 2 : 1)
  const others = (members ?? []).toSorted((one, other) => rank(one) - rank(other)).map(({ name }) => name)
  const names = [...new Set(named.length > 0 ? named : [self, ...others])]
  if (names.length > NODES_MAX)
    bundle.lack('nodes/', `it covers ${NODES_MAX} of ${names.length} nodes; choose others with --on`)
  await Promise.all(
    names.slice(0, NODES_MAX).flatMap(name => {
      const folder = `nodes/${encodeURIComponent(name).replace(/^\./, '%2E')}/`
      return [collectReport(bundle, call, name, folder), collectHost(bundle, call, name, `${folder}host.json`)]
    })
  )
}

async function collectHost(bundle: BundleContents, call: Call, name: string, path: string): Promise<void> {
  const shown = await bundle.attempt(path, async () => (await call('member-show', { params: { name } })).item)
  if (shown?.facts === null) bundle.lack(path, 'no host facts are available')
  else if (shown !== null) bundle.add(path, 'Its system and hardware.', pickFields(shown.facts, FIELDS.host))
}

async function collectReport(bundle: BundleContents, call: Call, node: string, folder: string): Promise<void> {
  await bundle.attempt(folder, async () => {
    const reply = await call('debug-report', { query: { node } })
    const { status, state, peers, metrics, log } = reply.item
    bundle.add(`${folder}status.json`, 'The status as seen by this node.', pickFields(status, FIELDS.status))
    bundle.add(`${folder}state.json`, 'Indexes, hashes and leaders by term.', pickFields(state, FIELDS.state))
    bundle.add(`${folder}peers.json`, 'Its connections.', pickFields(peers, FIELDS.peers))
    bundle.add(`${folder}metrics.txt`, 'The metrics of its agent.', metrics)
    if (log === null) bundle.lack(`${folder}log.ndjson`, NO_LOG)
    else bundle.add(`${folder}log.ndjson`, LOG_ABOUT, log)
  })
}
