/** Waits until a role that was just enabled is ready on its nodes, or tells why it is not. */
import type { Client, Role, RoleNode } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { type Context, pause, throwIfInterrupted } from '../context.ts'

const POLL_MS = 150
/** A role's first attempts may fail, and the leader needs a moment to choose its holder. */
const SETTLE_MS = 5_000

const installLine = (packages: readonly string[]): string => `apt-get install ${packages.join(' ')}`

export interface Readiness {
  /** `absent`: it waits for what a later command brings: a node, another role, a secret or a resource. */
  readonly state: 'ready' | 'starting' | 'failing' | 'absent'
  /** Whether further waiting cannot change the state. */
  readonly isFinal: boolean
  readonly lines: readonly string[]
}

/** Decide whether a role is ready. Pure. @param nodes - its holders; those that do not answer have a `problem` */
export function readinessOf(role: Role, nodes: readonly RoleNode[]): Readiness {
  const { name, holders, holdingCount, bootstrapRequires, unmet, revision, source } = role
  const awaited = bootstrapRequires.filter(capability => unmet.includes(capability))
  if (awaited.length > 0)
    return { state: 'absent', isFinal: true, lines: [`${name} starts when a role provides ${awaited.join(', ')}`] }
  if (holdingCount === 0) {
    const packages = shippedRoleAt(source)?.systemPackages ?? []
    // No command is offered: it would replace a package that provides one of these, as Docker's provides runc.
    const needs = packages.length === 0 ? [] : [`its nodes need these system packages: ${packages.join(' ')}`]
    return {
      state: 'absent',
      isFinal: holders === 0,
      lines: [`no node can run ${name} yet; it starts when one matches`, ...needs]
    }
  }
  const lost = new Set(role.holding.flatMap(holder => (holder.reachable ? [] : [holder.name])))
  const asked = nodes.filter(row => !lost.has(row.node) && row.isUnreachable !== true)
  const current = asked.map(row => ({ ...row, here: (row.here?.revision ?? revision) < revision ? null : row.here }))
  const unready = current.filter(({ here }) => here?.state !== 'ready')
  if (unready.length === 0 && nodes.length > 0)
    return { state: 'ready', isFinal: true, lines: asked.length === 0 ? [] : [`${name} is ready on ${namesOf(asked)}`] }
  return judgeUnready(name, unready)
}

function judgeUnready(name: string, unready: readonly RoleNode[]): Readiness {
  const [secret] = unready.map(secretAwaitedOn)
  if (secret !== undefined && unready.every(row => secretAwaitedOn(row) !== undefined))
    return {
      state: 'absent',
      isFinal: true,
      lines: [`${name} will start once it can read this secret: hivemind secret set ${secret} --add-roles ${name}`]
    }
  const failing = unready.filter(({ here }) => here !== null && (here.problem !== '' || here.crashes > 0))
  // A role that has finished reconciling and is still not ready waits for a change in the cluster.
  const isIdle =
    unready.length > 0 &&
    unready.every(({ here }) => here?.state === 'working' && here.reconciledIndex > 0 && here.reconcilingMs === 0)
  return {
    state: failing.length > 0 ? 'failing' : isIdle ? 'absent' : 'starting',
    isFinal: unready.some(({ here }) => here?.state === 'refused'),
    lines: [...Map.groupBy(failing.length > 0 ? failing : unready, reasonOf)].map(
      ([reason, rows]) => `${name} is not ready on ${namesOf(rows)}: ${reason}`
    )
  }
}

const reasonOf = ({ here, problem }: RoleNode): string =>
  problem ??
  (here?.problem ||
    (here?.crashes ? here.lastEnd : here?.report) ||
    (here?.state === 'working' ? 'it gives no reason' : 'it is starting'))

/** A role may ask for a secret that it can do without, so only one that it complains about counts. */
const secretAwaitedOn = (row: RoleNode): string | undefined =>
  row.here?.missingSecrets?.find(secret => reasonOf(row).includes(secret))

const namesOf = (nodes: readonly RoleNode[]): string =>
  nodes.length > 5 ? `${nodes.length} nodes` : nodes.map(({ node }) => node).join(', ')

/** Read a role and its state on each holder. */
export async function readRoleNodes(client: Client, name: string): Promise<{ role: Role; nodes: readonly RoleNode[] }> {
  const { item: role } = await client.call('role-show', { params: { name } })
  try {
    return { role, nodes: (await client.call('role-nodes', { params: { name } })).items }
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    // The role has no holder yet, or too many to ask them all. In the second case, one holder stands for all.
    const on = role.holding.find(({ reachable }) => reachable)?.name
    if (on === undefined || error.code === 'HIVE_ROLE_ELSEWHERE') return { role, nodes: [] }
    if (error.code !== 'HIVE_ROLE_ASK') throw error
    return { role, nodes: (await client.call('role-nodes', { params: { name }, query: { on } })).items }
  }
}

/**
 * @param enabled - the role, the revision that was written, and the name of a node if only that one matters
 * @param unneeded - system packages that are not worth a hint
 * @returns ok if the role is ready, or waits for a later command; partial if it fails; timeout if it is still starting
 */
export async function awaitReady(
  context: Context,
  { name, revision, on }: Pick<Role, 'name' | 'revision'> & { readonly on?: string },
  waitMs: number,
  unneeded: readonly string[] = []
): Promise<ExitCode> {
  const {
    progress,
    io: { stop }
  } = context
  const client = await context.client()
  const beganMs = performance.now()
  for (let [state, sinceMs] = ['', beganMs]; ;) {
    const read = on === undefined ? readRoleNodes(client, name) : readRoleOn(client, name, on)
    const { role = null, nodes = [] } = (await read.catch(ignoreTemporary)) ?? {}
    const verdict: Readiness =
      role === null || role.revision < revision
        ? { state: 'starting', isFinal: false, lines: [`the agent does not report the state of ${name}`] }
        : (lossOf(role, on) ?? readinessOf(role, nodes))
    const nowMs = performance.now()
    if (verdict.state !== state) [state, sinceMs] = [verdict.state, nowMs]
    if (verdict.isFinal || (state !== 'starting' && nowMs - sinceMs > SETTLE_MS) || nowMs - beganMs > waitMs)
      return report(context, name, verdict, installHints(nodes, unneeded))
    progress.step(`waiting until ${name} is ready`)
    await pause(POLL_MS, stop)
    throwIfInterrupted(stop, `The role is enabled. Check its state: hivemind role show ${name}`)
  }
}

async function readRoleOn(client: Client, name: string, on: string): ReturnType<typeof readRoleNodes> {
  const { item: role } = await client.call('role-show', { params: { name } })
  if (lossOf(role, on) !== null) return { role, nodes: [] }
  return { role, nodes: (await client.call('role-nodes', { params: { name }, query: { on } })).items }
}

/** The awaited node has lost the role, or is lost itself. That is not final, because the agent's state may lag. */
function lossOf({ name, holders, holding }: Role, on: string | undefined): Readiness | null {
  const holder = holding.find(one => one.name === on)
  if (on === undefined || (holder?.reachable ?? holders === 0)) return null
  const line =
    holder === undefined
      ? `${name} did not stay on ${on}. See why: hivemind role logs ${name} --on ${on}`
      : `${on} is unreachable`
  return { state: 'failing', isFinal: false, lines: [line] }
}

/** Ignore a temporary error, such as one during an election, and rethrow any other. */
function ignoreTemporary(error: unknown): null {
  if (error instanceof HivemindError && error.details.retry !== 'no') return null
  throw error
}

function installHints(nodes: readonly RoleNode[], unneeded: readonly string[]): string[] {
  const missingOn = ({ here }: RoleNode): string[] =>
    (here?.missingPackages ?? []).filter(one => !unneeded.includes(one))
  return [
    ...Map.groupBy(
      nodes.filter(node => missingOn(node).length > 0),
      node => installLine(missingOn(node))
    )
  ].map(([line, rows]) => `system packages are missing on ${namesOf(rows)}; run there: ${line}`)
}

function report({ progress }: Context, name: string, { state, lines }: Readiness, hints: readonly string[]): ExitCode {
  const isFine = state === 'ready' || state === 'absent'
  for (const line of lines) progress[state === 'ready' ? 'done' : isFine ? 'hint' : 'failed'](line)
  for (const hint of hints) progress.hint(hint)
  if (isFine) return EXIT.ok
  progress.hint(`The role stays enabled, and starts when it can. See more: hivemind role doctor ${name}`)
  return state === 'failing' ? EXIT.partial : EXIT.timeout
}
