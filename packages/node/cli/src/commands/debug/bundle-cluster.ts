/**
 * The part of a debug bundle that agents tell. It uses only routes that a viewer may read without a quorum. The calls
 * go out in three rounds, so it ends within three timeouts.
 */
import type { Client, ClusterProblem, LogRow, Member } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { BundleContents } from './bundle-contents.ts'
import { FIELDS, pickFields } from './bundle-fields.ts'
import { LOG_ABOUT, NO_LOG } from './bundle-local.ts'

export const NODES_MAX = 20
const ENTRIES = 1_000

type Call = Client['call']

/** @param named - the nodes to ask; by default this one, the voters, and others up to the limit */
export async function collectCluster (bundle: BundleContents, call: Call, named: readonly string[]): Promise<void> {
  const status = await bundle.attempt('cluster/', async () => await call('status'))
  if (status === null) return bundle.lack('nodes/', 'the agent does not answer')
  bundle.add('cluster/status.json', 'The status, as the agent that was asked sees it.',
    { ...pickFields(status.item, FIELDS.status) as object, meta: pickFields(status.meta, '* stale degraded') })
  await Promise.all([
    collectNodes(bundle, call, status.item.name, named), collectRoles(bundle, call), collectLists(bundle, call)
  ])
}

async function collectLists (bundle: BundleContents, call: Call): Promise<void> {
  const list = async (name: string, about: string, fields: string, reply: Promise<{ items: unknown }>): Promise<void> =>
    await bundle.collect(`cluster/${name}.json`, about, async () => pickFields((await reply).items, fields))
  await Promise.all([
    list('control-plane', 'Voters and learners.', FIELDS.controlPlane, call('control-plane-list')),
    list('settings', 'The settings of the cluster.', FIELDS.settings, call('config-list')),
    list('processes', 'Processes and their states.', FIELDS.processes, call('process-list')),
    list('tasks', 'The latest tasks and their states.', FIELDS.tasks, call('task-list')),
    bundle.collect('cluster/problems.json', 'Problems, without their texts.', async () => {
      const { items, complete } = await call('problem-list')
      if (!complete) bundle.lack('cluster/problems.json', 'no voter answered, so it has those of one node only')
      return items.map(problemOf)
    }),
    bundle.collect('cluster/entries.ndjson', 'The last entries of the replicated log, without contents.', async () =>
      (await call('log-read', { query: { tail: ENTRIES, limit: ENTRIES, consistency: 'stale' } })).items.map(entryOf))
  ])
}

/** Roles name their objects as they like. */
const problemOf = (problem: ClusterProblem): object =>
  ({ ...pickFields(problem, FIELDS.problems) as object, ...problem.role === '' && { object: problem.object } })

/** Users name the types of events. */
const entryOf = (row: LogRow): object =>
  ({ ...pickFields(row, FIELDS.entries) as object, ...row.kind !== 'event' && { type: row.type } })

async function collectRoles (bundle: BundleContents, call: Call): Promise<void> {
  const roles = await bundle.attempt('cluster/roles.json', async () => (await call('role-list')).items)
  if (roles === null) return
  bundle.add('cluster/roles.json', 'Roles and their holders.', pickFields(roles, FIELDS.roles))
  await Promise.all(roles.map(async ({ name }) => {
    const path = `cluster/roles/${encodeURIComponent(name)}.json`
    await bundle.collect(path, 'The state of the role on its nodes.', async () => {
      const { items } = await call('role-nodes', { params: { name } })
      const silent = items.filter(({ problem }) => problem !== undefined).map(({ node }) => node)
      if (silent.length > 0) bundle.lack(path, `no answer from ${silent.join(', ')}`)
      return pickFields(items, FIELDS.roleNodes)
    })
  }))
}

async function collectNodes (
  bundle: BundleContents,
  call: Call,
  self: string,
  named: readonly string[]
): Promise<void> {
  const members = await bundle.attempt('cluster/members.json', async () => (await call('member-list')).items)
  if (members !== null) bundle.add('cluster/members.json', 'The members.', pickFields(members, FIELDS.members))
  const rank = ({ raft, condition }: Member): number => raft !== 'none' ? 0 : condition === 'unreachable' ? 2 : 1
  const others = (members ?? []).toSorted((one, other) => rank(one) - rank(other)).map(({ name }) => name)
  const names = [...new Set(named.length > 0 ? named : [self, ...others])]
  if (names.length > NODES_MAX)
    bundle.lack('nodes/', `it has ${NODES_MAX} of ${names.length} nodes; choose others with --on`)
  await Promise.all(names.slice(0, NODES_MAX).flatMap(name => {
    const folder = `nodes/${encodeURIComponent(name).replace(/^\./, '%2E')}/`
    return [collectReport(bundle, call, name, folder), collectHost(bundle, call, name, `${folder}host.json`)]
  }))
}

async function collectHost (bundle: BundleContents, call: Call, name: string, path: string): Promise<void> {
  const shown = await bundle.attempt(path, async () => (await call('member-show', { params: { name } })).item)
  if (shown?.facts === null) bundle.lack(path, 'the facts of its host are unknown')
  else if (shown !== null) bundle.add(path, 'Its system and hardware.', pickFields(shown.facts, FIELDS.host))
}

/** How an agent before 0.1.2 refuses: when it is asked itself, and through another one. */
const TOO_OLD: ReadonlySet<string> = new Set(['HIVE_API_NO_ROUTE', 'HIVE_NET_UNSUPPORTED'])

async function collectReport (bundle: BundleContents, call: Call, node: string, folder: string): Promise<void> {
  await bundle.attempt(folder, async () => {
    const reply = await call('debug-report', { query: { node } }).catch((error: unknown) => {
      if (!(error instanceof HivemindError) || !TOO_OLD.has(error.code)) throw error
      bundle.lack(folder, 'an agent is older than 0.1.2; run the command on that node for its log')
    })
    if (reply === undefined) return
    const { status, state, peers, metrics, log } = reply.item
    bundle.add(`${folder}status.json`, 'The status, as its agent sees it.', pickFields(status, FIELDS.status))
    bundle.add(`${folder}state.json`, 'Indexes, hashes and leaders by term.', pickFields(state, FIELDS.state))
    bundle.add(`${folder}peers.json`, 'Its connections.', pickFields(peers, FIELDS.peers))
    bundle.add(`${folder}metrics.txt`, 'The metrics of its agent.', metrics)
    if (log === null) bundle.lack(`${folder}log.ndjson`, NO_LOG)
    else bundle.add(`${folder}log.ndjson`, LOG_ABOUT, log)
  })
}
