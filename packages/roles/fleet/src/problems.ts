/**
 * The problems of the role: with providers, machines that do not start or cannot be deleted, budgets, spares and
 * refreshes. Pure.
 */
import { isLeaving, type MachineState } from '@hivemind/contracts'
import type { Problem } from '@hivemind/role'
import type { BudgetUse } from './budgets/budget-notices.ts'
import { REFUSED } from './machines/provisioner.ts'
import type { Obstacles } from './policy/change.ts'
import { type MachineRow, type PoolRow, PROVIDERS } from './pool.ts'
import { amountText, monthOf } from './spending.ts'
import type { FleetView, InvalidPool } from './view.ts'

/** State of a machine, since when, and why. */
export interface Condition extends Pick<MachineRow, 'since' | 'reason'> {
  readonly state: MachineState | 'spare' | 'unreachable'
}

/** Why the machines at a provider did not advance the last time. */
export interface Failure {
  readonly message: string
  /** False if the cause is ours, such as a missing package. */
  readonly isProviders: boolean
}

export interface PoolStatus extends Pick<PoolRow, 'name' | 'provider' | 'minimum'> {
  readonly machines: ReadonlyArray<Condition & { readonly name: string }>
  readonly failure: Failure | null
  /** Why its last machine did not start; null if one has started since. */
  readonly startFailure: string | null
  /** Why its policy decides as it does. */
  readonly reasons: readonly string[]
}

export interface FleetStatus {
  readonly pools: readonly PoolStatus[]
  readonly invalid: readonly InvalidPool[]
  readonly budgets: readonly BudgetUse[]
  readonly now: number
}

/** A machine is usually ready in a minute or two. */
const LATE_MINUTES = 5
const STARTING: ReadonlySet<Condition['state']> = new Set(['wanted', 'requested', 'booting', 'joined'])
const BUDGET_STEPS = [
  [100, { type: 'budget-100', severity: 'info' }],
  [80, { type: 'budget-80', severity: 'info' }],
  [50, { type: 'budget-50', severity: 'info' }]
] as const

export const fleetProblems = ({ pools, invalid, budgets, now }: FleetStatus): readonly Problem[] => [
  ...pools.flatMap(pool => poolProblems(pool, now)),
  ...invalid.map(({ name, problem, oldName }): Problem => ({
    type: 'invalid-pool', object: `pool/${name}`, severity: 'warning',
    cause: `pool ${name} is left alone: ${problem}`,
    remedy: oldName === undefined
      ? `Correct the pool (hivemind pool change ${name} OPTIONS), or the role: ` +
        'hivemind role update fleet --set KEY=VALUE'
      : `Give it its name back: hivemind resource change pool/${name} --name ${oldName}`
  })),
  ...budgets.flatMap(use => budgetProblems(use, now))
]

/** The problems of one pool. Lists show only the first, so causes come before their effects. */
export function poolProblems (pool: PoolStatus, now: number): readonly Problem[] {
  const causes = [...refusals(pool), ...lateMachines(pool, now), ...undeletedMachines(pool, now)]
  const obstacle = causes[0]?.cause ?? pool.failure?.message ?? null
  return [...causes, ...shortage(pool, obstacle), ...unreachableMachines(pool)]
}

export const fleetUnconfirmed = ({ lineage }: Pick<FleetView, 'lineage'>): Problem => ({
  type: 'fleet-unconfirmed', object: 'role/fleet', severity: 'warning', adminOnly: true,
  cause: 'this cluster was restored or recovered, so it creates and deletes no machine',
  remedy: `If no other cluster uses its pools: hivemind role update fleet --set lineage=${lineage}`
})

function setTokenCommand (provider: string): string {
  const secret = PROVIDERS.includes(provider) ? `${provider}-token` : `fleet-provider-${provider}`
  return `hivemind secret set ${secret} --add-roles fleet`
}

/** @param hidden - machines that the present token of their provider does not show */
export const hiddenProblems = (hidden: ReadonlyArray<Pick<MachineRow, 'name' | 'pool' | 'provider'>>): Problem[] =>
  [...new Map(hidden.map(machine => [machine.pool, machine])).values()].map(({ name, pool, provider }) => ({
    type: 'machine-not-listed', object: `pool/${pool}`, severity: 'warning',
    cause: `${provider} does not list machine ${name} since the token has changed. The token may belong to another ` +
      'project, so no pool there grows or shrinks',
    remedy: `Set a token of the machine's project (${setTokenCommand(provider)}). If you have deleted the machine ` +
      `there: hivemind fleet delete ${name} --force`
  }))

const STALLED_MS = 3_600_000

/** Machines that somebody wants deleted or replaced, and that one idle session can keep for ever. */
export function stalledDrains (
  { machines, poolNames, nodes }: Pick<FleetView, 'machines' | 'poolNames' | 'nodes'>, now: number
): readonly Problem[] {
  const withData = new Set(nodes.filter(({ contents }) => contents !== '').map(({ name }) => name))
  return machines
    .filter(one => one.state === 'draining' && now - one.since >= STALLED_MS)
    .filter(one => Number(one.drainLimitSeconds ?? 0) === 0)
    .filter(({ name, pool, retired }) => (retired || !poolNames.includes(pool)) && !withData.has(name))
    .map(({ name, reason }) => ({
      type: 'drain-stalled', object: `machine/${name}`, severity: 'info',
      cause: `machine ${name} has waited for its last connection for over an hour (${reason}), and still costs money`,
      remedy: `Wait, or cut its connections: hivemind fleet delete ${name} --force`
    }))
}

function refusals ({ name, provider, machines, failure }: PoolStatus): readonly Problem[] {
  const waiting = machines.filter(({ state }) => state === 'wanted')
  const message = failure?.isProviders === true ? failure.message
    : waiting.find(({ reason }) => reason.startsWith(REFUSED))?.reason.slice(REFUSED.length)
  return message === undefined ? [] : [{
    type: 'provider-refuses', object: `pool/${name}`, severity: waiting.length > 0 ? 'critical' : 'warning',
    cause: `requests to ${provider} fail: ${message}`,
    remedy: `Check the account at ${provider}, its token (${setTokenCommand(provider)}), ` +
      `and the size, region and image: hivemind pool show ${name}`
  }]
}

function lateMachines ({ name, machines, startFailure }: PoolStatus, now: number): readonly Problem[] {
  const late = machines.find(({ state, since }) =>
    (state === 'booting' || state === 'joined') && now - since >= LATE_MINUTES * 60_000)
  const isNeeded = machines.some(({ state }) => STARTING.has(state))
  const what = late?.state === 'booting' ? 'has not joined' : 'has joined, and is not ready'
  const cause = late === undefined ? isNeeded ? startFailure : null
    : `machine ${late.name} ${what} after ${LATE_MINUTES} minutes: ${late.reason}`
  return cause === null ? [] : [{
    type: 'machine-not-joined', object: `pool/${name}`, severity: 'warning', cause,
    remedy: 'Read /var/log/cloud-init-output.log on the machine. It must reach the voters and the package, its ' +
      'firewalls must let the voters reach its ports (or set --port-check off), and it must run a role that reports ' +
      'its connections.'
  }]
}

function undeletedMachines ({ name, provider, machines }: PoolStatus, now: number): readonly Problem[] {
  const left = machines.find(({ state, since }) => state === 'deleting' && now - since >= LATE_MINUTES * 60_000)
  return left === undefined ? [] : [{
    type: 'machine-not-deleted', object: `pool/${name}`, severity: 'warning',
    cause: `machine ${left.name} is still there ${LATE_MINUTES} minutes after its deletion began, and keeps its place`,
    remedy: `Unless its node has data of guests, look at ${provider} whether it is locked, and delete it there.`
  }]
}

/** The problem of a pool below its minimum. Starting machines count towards it, unless an obstacle holds them up. */
function shortage ({ name, minimum, machines, reasons }: PoolStatus, obstacle: string | null): readonly Problem[] {
  const ready = machines.filter(({ state }) => state === 'ready').length
  const expected = obstacle === null ? machines.filter(({ state }) => STARTING.has(state)).length : 0
  return ready + expected >= minimum ? [] : [{
    type: 'below-minimum', object: `pool/${name}`, severity: ready === 0 ? 'critical' : 'warning',
    cause: `pool ${name} has ${ready} ready machines, below its minimum of ${minimum}: ${obstacle ?? reasons.join('; ')}`,
    remedy: `See why (hivemind pool list), and its machines: hivemind fleet list --pool ${name}`
  }]
}

function unreachableMachines ({ name, machines }: PoolStatus): readonly Problem[] {
  const lost = machines.filter(({ state }) => state === 'unreachable').map(machine => machine.name)
  return lost.length === 0 ? [] : [{
    type: 'machine-unreachable', object: `pool/${name}`, severity: 'warning',
    cause: `these machines do not answer, and still cost money: ${lost.join(', ')}`,
    dependsOn: [`node/${lost[0]}`],
    remedy: `Start them at the provider, or delete them: hivemind fleet delete ${lost[0]}`
  }]
}

/** Machines that get clients although no voter has reached their ports. */
export function uncheckedProblems (
  { name, portCheck }: Pick<PoolRow, 'name' | 'portCheck'>,
  machines: ReadonlyArray<Pick<MachineRow, 'name' | 'pool' | 'state' | 'unchecked'>>
): readonly Problem[] {
  const found = machines.find(one => one.pool === name && one.unchecked !== undefined && !isLeaving(one))
  return found === undefined || portCheck === 'off' ? [] : [{
    type: 'machine-not-reached', object: `pool/${name}`, severity: 'warning',
    cause: `machine ${found.name} gets clients, who may not get through: ${found.unchecked}`,
    remedy: 'If your firewall admits clients and not the voters, give the pool --port-check off. ' +
      `Otherwise remove the cause, set --port-check on, and replace the machines: hivemind pool refresh ${name}`
  }]
}

/** Each threshold of a budget has its own type of problem, so that each one leads to a notification. */
function budgetProblems ({ pool, spent, budget, isExhausted }: BudgetUse, now: number): readonly Problem[] {
  const what = `the budget of ${amountText(budget)} for ${pool === null ? 'all pools' : `pool ${pool}`}`
  const change =
    pool === null ? 'hivemind role update fleet --set budget=CENTS' : `hivemind pool change ${pool} --budget AMOUNT`
  const about = {
    object: `budget/${pool ?? '*'}`,
    remedy: `See what is spent (hivemind scale budget). To raise the budget: ${change}`
  }
  if (isExhausted) {
    const cause = `a machine is needed, and ${what} does not allow it`
    return [{ ...about, type: 'budget-exhausted', severity: 'critical', cause }]
  }
  const [percent, step] = BUDGET_STEPS.find(([percent]) => spent * 100 >= budget * percent) ?? []
  const cause = `${percent} % of ${what} is spent in ${monthOf(now)}`
  return step === undefined ? [] : [{ ...about, ...step, cause }]
}

export function obstacleProblems ({ name, refresh }: PoolRow, obstacles: Obstacles): readonly Problem[] {
  const about = { object: `pool/${name}`, severity: 'warning' } as const
  const raise = `Raise the maximum or the budget (hivemind pool change ${name} OPTIONS)`
  const cancel = `hivemind pool refresh ${name} --cancel`
  const failure = refresh?.cancelled === true ? undefined : refresh?.failure
  return [
    ...obstacles.spares === undefined ? [] : [{
      ...about, type: 'spares-missing', cause: `pool ${name} has ${obstacles.spares}`,
      remedy: `${raise}, or lower --spares.`
    }],
    ...obstacles.refresh === undefined ? [] : [{
      ...about, type: 'refresh-stopped', cause: `the refresh of pool ${name} waits: ${obstacles.refresh}`,
      remedy: `${raise}, or end it: ${cancel}`
    }],
    ...failure === undefined ? [] : [{
      ...about, type: 'refresh-stopped', cause: `the refresh of pool ${name} has stopped: ${failure}`,
      remedy: `New machines will fail alike. Correct the image or package, and begin again (hivemind pool refresh ${name}), ` +
        `or end it: ${cancel}`
    }]
  ]
}

/** @param wanted - machines that the fleet would delete, and why */
export const dataProblems = (
  wanted: ReadonlyArray<{ readonly name: string, readonly why: string }>, { nodes }: Pick<FleetView, 'nodes'>
): readonly Problem[] => wanted.flatMap(({ name, why }) => {
  const contents = nodes.find(node => node.name === name)?.contents ?? ''
  return contents === '' ? [] : [{
    type: 'machine-holds-data', object: `machine/${name}`, severity: 'warning',
    cause: `machine ${name} is not deleted (${why}), and still costs money: it holds ${contents}`,
    remedy: `Move its guests to other nodes (hivemind node drain ${name}), or delete them and their disks: ` +
      'hivemind vm disks'
  }]
})
