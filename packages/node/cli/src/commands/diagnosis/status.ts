/** `hivemind status`: a summary of one cluster, or with `--all-contexts` a line for each known cluster. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import type { Status } from '@hivemind/api'
import { type Verdict, verdictOf } from '@hivemind/api/health'
import { type ErrorDetails, EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import {
  type AgentLocation,
  type Context,
  defaultDataDir,
  defineCommand,
  destinationOf,
  dial,
  type Environment,
  findAgent,
  isWide,
  pause,
  readContexts,
  throwIfInterrupted,
  usageError
} from '@hivemind/command'
import { exitOfStatus, readStatus, STATE_PAINTS } from '@hivemind/command/health'
import { type Cell, type Paint, type Result, renderTable, type Style, showOrWatch } from '@hivemind/command/output'

export const status = defineCommand({
  name: 'status',
  about: 'Show a summary of the cluster.',
  details:
    'HEALTHY means that nothing needs attention, WARNING that something does, and CRITICAL that users are ' +
    'affected or a voter is down. All three have exit code 0. ' +
    'Exit code 7 means that there is no quorum or no leader; the output is then the last ' +
    'known state. -o wide also shows how nodes are distributed over the voters. With --all-contexts, the exit ' +
    'code is 7 if any cluster has no quorum, 10 if some do not answer, and 3 if none does.',
  examples: [
    'hivemind status',
    'hivemind status -w',
    'hivemind status -o wide',
    'hivemind status -o json',
    'hivemind status --all-contexts'
  ],
  operands: [],
  options: {
    'all-contexts': { kind: 'flag', about: 'Show a line for each context, and for the local agent.' }
  },
  watches: true,
  async run({ options }, context) {
    if (options['all-contexts']) return await (await import('./status.ts')).showAllContexts(context)
    let exit: ExitCode = EXIT.ok
    return await showOrWatch(
      context,
      async () => {
        const found = await readStatus(context, isWide(context))
        exit = found.exit
        return found.shown
      },
      () => exit
    )
  }
})

/** Clusters that answer within this time are shown together, in their order. */
const TOGETHER_MS = 1_000
const LOCAL = '(local)'

/** `context` is null for the agent of this machine. */
interface Cluster {
  readonly context: string | null
  readonly addr: string
  readonly location: AgentLocation
}

interface ClusterRow extends Pick<Cluster, 'context' | 'addr'> {
  /** `unknown` without an answer. */
  readonly health: Verdict['state'] | 'unknown'
  /** The most severe finding, or the error. */
  readonly note: string
  /** The exit code that `hivemind status` would have for this cluster alone. */
  readonly exit: ExitCode
  readonly status: Status | null
  readonly error: ErrorDetails | null
}

export async function showAllContexts(context: Context): Promise<ExitCode> {
  const { globals, io, output } = context
  if ((globals.context ?? globals.addr ?? globals['data-dir']) !== undefined)
    throw usageError('--all-contexts cannot be used with --context, --addr or --data-dir', 'Use one of them.')
  const clusters = knownClusters(io.env)
  if (clusters.length === 0)
    throw usageError('there is no context, and no agent on this machine', 'Add one: hivemind context add NAME LINK')
  const width = Math.max(...clusters.map(({ context }) => (context ?? LOCAL).length))
  if (globals.watch) return await watchClusters(clusters, width, context)
  const asked = clusters.map(cluster => askCluster(cluster, context))
  if (output.form !== 'json') await showAsTheyCome(asked, width, context)
  const rows = await Promise.all(asked)
  throwIfInterrupted(io.stop, 'Nothing was changed.')
  if (output.form === 'json') output.show(clusterList(rows, width))
  return exitOf(rows)
}

/** The local agent and all contexts. */
function knownClusters(env: Environment): readonly Cluster[] {
  const elsewhere = Object.keys(readContexts(env).contexts)
    .sort()
    .map(context => findAgent({ 'data-dir': undefined, addr: undefined, context }, env))
  const local = findAgent({ 'data-dir': env['HIVEMIND_DATA_DIR']?.trim() || defaultDataDir(env), addr: undefined }, env)
  return [...(existsSync(join(local.dataDir, 'agent.sock')) ? [local] : []), ...elsewhere].map(location => ({
    context: location.context?.name ?? null,
    addr: location.addr,
    location
  }))
}

/** HIVEMIND_TOKEN is not sent: it belongs to one cluster, and the others could misuse it. */
async function askCluster({ context, addr, location }: Cluster, { globals, io }: Context): Promise<ClusterRow> {
  try {
    const found = await destinationOf(location, { ...io.env, HIVEMIND_TOKEN: undefined }, globals.timeout, io.stop)
    const client = await dial(found.addr, globals.timeout, { token: '', ...found })
    const { item: status, meta } = await client.call('status', {}, { signal: io.stop }).finally(() => client.close())
    const verdict = verdictOf(status, meta)
    const note = verdict.reasons[0]?.text ?? ''
    return { context, addr, health: verdict.state, note, exit: exitOfStatus(verdict), status, error: null }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    const { details, code, message } = error
    return {
      context,
      addr,
      health: 'unknown',
      note: `${code}: ${message}`,
      exit: details.exit,
      status: null,
      error: details
    }
  }
}

/** Wait until all have answered, or for a moment. */
async function waitBriefly(asked: ReadonlyArray<Promise<unknown>>): Promise<void> {
  const answered = new AbortController()
  await Promise.race([Promise.all(asked), pause(TOGETHER_MS, answered.signal)]).finally(() => answered.abort())
}

async function showAsTheyCome(
  asked: ReadonlyArray<Promise<ClusterRow>>,
  width: number,
  context: Context
): Promise<void> {
  await waitBriefly(asked)
  let hasTitles = false
  await Promise.all(
    asked.map(async one => {
      const result = clusterList([await one], width)
      if (context.io.stop.aborted) return
      context.output.show({
        ...result,
        text: style =>
          result
            .text(style)
            .split('\n')
            .slice(hasTitles ? 1 : 0)
            .join('\n')
      })
      hasTitles = true
    })
  )
}

/** A cluster is asked again when it has answered, so one that hangs keeps its last line until its timeout. */
async function watchClusters(clusters: readonly Cluster[], width: number, context: Context): Promise<ExitCode> {
  const rows = new Map<Cluster, ClusterRow>()
  const open = new Set<Cluster>()
  return await showOrWatch(context, async () => {
    await waitBriefly(
      clusters
        .filter(cluster => !open.has(cluster))
        .map(async cluster => {
          open.add(cluster)
          const row = await askCluster(cluster, context)
          if (!context.io.stop.aborted) rows.set(cluster, row)
          open.delete(cluster)
        })
    )
    return clusterList(
      clusters.flatMap(cluster => rows.get(cluster) ?? []),
      width
    )
  })
}

/** The exit code for all clusters. A cluster that is known to fail outweighs one that does not answer. */
function exitOf(rows: readonly ClusterRow[]): ExitCode {
  const exits = rows.filter(({ error }) => error === null).map(({ exit }) => exit)
  if (exits.length === 0) return EXIT.unreachable
  const worst = [EXIT.degraded, EXIT.failure].find(exit => exits.includes(exit))
  return worst ?? (exits.length < rows.length ? EXIT.partial : EXIT.ok)
}

const PAINTS: Readonly<Record<ClusterRow['health'], Paint>> = {
  ...STATE_PAINTS,
  unknown: 'red'
}

const cellsOf = ({ context, health, note, status }: ClusterRow): readonly Cell[] => [
  context ?? LOCAL,
  { text: health.toUpperCase(), paint: PAINTS[health] },
  ...(status === null
    ? ['-', '-', '-']
    : [
        `${status.members.alive}/${status.members.total}`,
        `${status.quorum.reachable}/${status.quorum.voters}`,
        status.agent.version
      ]),
  note
]

/** The titles are as wide as any value, since lines are printed one by one. */
function clusterList(rows: readonly ClusterRow[], width: number): Result {
  const titles = ['CONTEXT'.padEnd(width), 'HEALTH'.padEnd(9), 'NODES'.padEnd(9), 'VOTERS', 'VERSION', 'NOTE']
  const table = { columns: titles.map(title => ({ title })), rows: rows.map(cellsOf), empty: 'no answer yet' }
  return { kind: 'ClusterList', items: rows, text: (style: Style) => renderTable(table, style) }
}
