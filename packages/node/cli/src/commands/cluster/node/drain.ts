/** What `node drain` says first, and what it waits for: the roles and the data of a node must move to other nodes. */

import type { Client, ClusterProblem } from '@hivemind/api'
import { underCauses } from '@hivemind/api/health'
import { relayedWarnings, type Warning } from '@hivemind/base'
import { type Context, pause } from '@hivemind/command'
import type { DrainForecast } from '@hivemind/command/clients'
import { announce } from '@hivemind/command/input'
import { printable } from '@hivemind/command/output'
import { listNames } from '../../../cluster/node-data.ts'
import { ROLE_CLIENTS } from '../../../generated/role-clients.ts'
import { warningOf } from '../../../warning-types.ts'

/** Say what a drain interrupts. Its dry run comes first, so that nobody is asked about a drain that is refused. */
export async function announceDrain(
  context: Context,
  name: string,
  options: { readonly yes: boolean; readonly dryRun: boolean }
): Promise<DrainForecast | undefined> {
  const client = await context.client()
  const { item } = await client.call('member-drain', { params: { name }, body: { dryRun: true } })
  const forecast = await (await ROLE_CLIENTS.soleExtensionOf('node drain'))(context, item.member.id)
  const losses = relayedWarnings(forecast?.losses)
  for (const warning of orderWarnings(forecast?.undrained ?? [])) context.progress.warn(warning)
  await announce(context, losses, options)
  return forecast
}

/** Draining all nodes in turn would interrupt these services again, unless their new nodes go first. */
const orderWarnings = (undrained: NonNullable<DrainForecast['undrained']>): readonly Warning[] =>
  [...Map.groupBy(undrained, ({ node }) => node)].map(([node, services]) =>
    warningOf(
      'guests-move',
      printable(
        `${listNames(services.map(({ title }) => title))} would move to ${node}, which has not been drained within ` +
          `the last day. If ${node} needs maintenance too, drain it first, to avoid a second interruption`
      )
    )
  )

interface Drain extends Partial<DrainForecast> {
  readonly member: { readonly name: string }
  readonly roles: readonly string[]
  readonly staying?: readonly string[] | undefined
}

/** What moves, and what does not. */
export function drainLines({ member, roles, staying = [], stranded = [], delayed = [] }: Drain): readonly string[] {
  const moving = roles.filter(role => !staying.includes(role))
  return [
    `${member.name} is draining${moving.length === 0 ? '' : `; moving ${moving.join(', ')}`}`,
    ...staying.map(role => `the role ${role} stays, because no other node can hold it`),
    ...stranded.map(({ name, reason }) => `${name} fits on no other node: ${reason}`),
    ...delayed.map(({ name, reason }) => `${name} cannot leave yet: ${reason}`)
  ].map(printable)
}

/** No wait would move these services. */
export const tiedLines = (node: string, { tied = [] }: Partial<DrainForecast> = {}): readonly string[] =>
  tied.map(({ title, paths }) =>
    printable(
      `${title} stays on ${node}, because it has data in ${paths.join(', ')} there. To move it, stop it, copy that ` +
        'data to another node, and apply it with a constraint for that node'
    )
  )

const ROLE_POLL_MS = 100

/** Wait until other nodes hold the roles. @returns the roles that stay */
export async function waitForHandover(
  { progress, io: { stop } }: Context,
  client: Client,
  id: string,
  roles: readonly string[],
  waitMs: number
): Promise<readonly string[]> {
  const end = performance.now() + waitMs
  let left = [...roles]
  while (left.length > 0 && performance.now() < end && !stop.aborted) {
    const { items } = await client.call('role-list')
    const held = new Map(items.map(({ name, holding }) => [name, holding]))
    for (const role of left) {
      const holding = held.get(role) ?? []
      if (holding.some(one => one.id === id)) continue
      progress.done(`moved ${role} to ${holding.map(one => one.name).join(', ') || 'no node'}`)
    }
    left = left.filter(role => held.get(role)?.some(one => one.id === id) === true)
    if (left.length > 0) await pause(ROLE_POLL_MS, stop)
  }
  return left
}

const DATA_POLL_MS = 500
/** The wait ends early when all remaining data has had a problem for this long. */
const PROBLEM_MS = 10_000

const SEVERITIES = ['info', 'warning', 'critical'] as const

/** A mute removes no obstacle. Of two equally severe problems, a side issue is the lesser one. */
const weightOf = ({ severity, muted, impact }: ClusterProblem): number =>
  2 * SEVERITIES.indexOf(muted?.severity ?? severity) + Number(impact !== 'aside')

/** For each object its worst problem in words, after the root cause of that problem. */
export function obstaclesOf(problems: readonly ClusterProblem[]): ReadonlyMap<string, string> {
  const roots = new Map(underCauses(problems).flatMap(({ problem, effects }) => effects.map(one => [one, problem])))
  return new Map(
    problems
      .toSorted((one, other) => weightOf(one) - weightOf(other))
      .map(problem => {
        const root = roots.get(problem)
        const noun = problem.object.startsWith('vm/volume.') ? 'volume' : 'vm'
        const own = problem.type === 'kept-disks' ? `${problem.cause} (hivemind ${noun} disks)` : problem.cause
        return [problem.object, root === undefined ? own : `${root.object}: ${root.cause}; so ${own}`]
      })
  )
}

/** Wait until a node has no data, or all that is left has a problem. @returns a sentence for each that is left */
export async function waitForDataToMove(
  { progress, io: { stop } }: Context,
  client: Client,
  id: string,
  waitMs: number
): Promise<readonly string[]> {
  const end = performance.now() + waitMs
  let before: readonly string[] = []
  let lastUnblockedAt = performance.now()
  for (;;) {
    const {
      item: { name, data = [] }
    } = await client.call('member-show', { params: { name: id } })
    const left = new Set(data)
    for (const one of before) if (!left.has(one)) progress.done(`moved ${one}`)
    if (data.length === 0) return []
    if (data.length !== before.length) progress.step(`waiting for ${listNames(data)}`)
    before = data
    const causes = obstaclesOf((await client.call('problem-list')).items)
    const now = performance.now()
    if (data.some(one => !causes.has(one))) lastUnblockedAt = now
    if (now >= end || now - lastUnblockedAt > PROBLEM_MS || stop.aborted)
      return data.map(one => `${one} is still on ${name}${causes.has(one) ? `: ${causes.get(one)}` : ''}`)
    await pause(DATA_POLL_MS, stop)
  }
}

/** A guest may have been broken before the drain, so the wait for its start is short, and fails nothing. */
const START_MS = 60_000

/** The interruption that a drain has announced ends only when the guests work on their new nodes. */
export async function waitForStarts(context: Context, id: string, awaited: DrainForecast['awaited']): Promise<void> {
  if (awaited === undefined) return
  const {
    progress,
    io: { stop }
  } = context
  const forecast = await ROLE_CLIENTS.soleExtensionOf('node drain')
  const end = performance.now() + START_MS
  for (let shown = ''; !stop.aborted; await pause(DATA_POLL_MS, stop)) {
    const late = (await forecast(context, id, awaited))?.starting ?? []
    if (late.length === 0) return
    const names = printable(listNames(late))
    if (performance.now() >= end) return progress.warn(warningOf('guests-move', `moved, but not working yet: ${names}`))
    if (names !== shown) progress.step(`waiting for ${names} to start`)
    shown = names
  }
}
