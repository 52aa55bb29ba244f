/** The types of problems that the role reports. Pure. */
import { type CommandWords, defineProblem, hivemind, problemFactory, type Step, step } from '@hivemind/role'
import { monthOf } from '@hivemind/system'
import { PROVIDERS } from './pool.ts'
import { allowanceText, amountText, scopeText } from './spending.ts'

/** A machine is usually ready in a minute or two. */
export const LATE_MINUTES = 5

interface OfPool {
  readonly pool: string
  readonly why: string
}
interface OfMachine {
  readonly machine: string
  readonly why: string
}
interface AtProvider {
  readonly machine: string
  readonly provider: string
}
/** The budget of all pools together has no pool. */
interface OfBudget {
  readonly pool: string | null
  readonly budget: number
}

const OVERLOAD_STATES = {
  growing: 'is about to get more machines',
  grown: 'has just got more machines',
  limited: 'has reached its maximum or its budget',
  paused: 'is paused',
  stopped: 'has stopped growing, because more machines did not increase throughput'
}
export interface Overload {
  readonly pool: string
  readonly route: string
  readonly state: keyof typeof OVERLOAD_STATES
  readonly isUnanswered: boolean
}

function setTokenCommand(provider: string): CommandWords {
  const secret = PROVIDERS.includes(provider) ? `${provider}-token` : `fleet-provider-${provider}`
  return hivemind`secret set ${secret} --add-roles fleet`
}

const raiseLimits = (pool: string): Step =>
  step('Raise the maximum or the budget (', hivemind`pool change ${pool} OPTIONS`, '),')

const budgetText = ({ pool, budget }: OfBudget): string => `the budget of ${amountText(budget)} for ${scopeText(pool)}`

const budgetSteps = ({ pool }: OfBudget): readonly Step[] => [
  step('See what is spent (', hivemind`scale budget`, ').'),
  step(
    'To raise the budget: ',
    pool === null ? hivemind`role update fleet --set budget=CENTS` : hivemind`pool change ${pool} --budget AMOUNT`
  )
]

/** Each threshold of a budget has its own type, so that each one leads to a notification. */
const budgetThreshold = (percent: number, meaning: string) =>
  defineProblem({
    about: ['budget'],
    severity: 'info',
    meaning,
    advice: 'Read `scale budget`.',
    cause: (use: OfBudget & { now: number }) => `${percent} % of ${budgetText(use)} is spent in ${monthOf(use.now)}`,
    remedy: budgetSteps
  })

export const problemTypes = {
  'provider-refuses': defineProblem({
    about: ['pool'],
    severity: {
      rule: 'critical while a machine is needed, otherwise warning',
      of: ({ needsMachine }) => (needsMachine ? 'critical' : 'warning')
    },
    meaning: 'Requests to the provider are failing.',
    advice: 'Check the account, the token and the pool.',
    cause: ({ provider, why }: OfPool & { provider: string; needsMachine: boolean; isLeftover?: boolean }) =>
      `requests to ${provider} fail: ${why}`,
    remedy: ({ pool, provider, isLeftover }) => [
      step(`Check the account at ${provider}, its token (`, setTokenCommand(provider), '),'),
      isLeftover
        ? step('and the machines that are left: ', hivemind`fleet list`)
        : step('and the size, region and image: ', hivemind`pool show ${pool}`)
    ]
  }),

  'below-minimum': defineProblem({
    about: ['pool'],
    severity: {
      rule: 'critical without a ready machine, otherwise warning',
      of: ({ ready }) => (ready === 0 ? 'critical' : 'warning')
    },
    meaning: 'The pool has fewer machines than its minimum.',
    advice: 'Read `pool list`.',
    cause: ({ pool, ready, minimum, why }: OfPool & { ready: number; minimum: number }) =>
      `pool ${pool} has ${ready} ready machines, below its minimum of ${minimum}: ${why}`,
    remedy: ({ pool }) => [
      step('See why (', hivemind`pool list`, '),'),
      step('and its machines: ', hivemind`fleet list --pool ${pool}`)
    ]
  }),

  'pool-overloaded': defineProblem({
    about: ['pool'],
    severity: {
      rule: 'critical if almost nothing is answered, otherwise warning',
      of: ({ isUnanswered }) => (isUnanswered ? 'critical' : 'warning')
    },
    meaning: "Most clients of a route to the pool's service give up before they get a response.",
    advice: 'Wait while the pool grows. If more machines do not help, check the database.',
    cause: ({ pool, route, state }: Overload) =>
      `most clients of route ${route} give up waiting, and pool ${pool} ${OVERLOAD_STATES[state]}`,
    remedy({ pool, state }) {
      const hang = 'check whether the service or its database hangs'
      if (state === 'paused') return [step('See why, and resume it: ', hivemind`pool list`)]
      if (state === 'limited') return [raiseLimits(pool), step(`and ${hang}.`)]
      const compare = step('See whether the load has risen (', hivemind`scale load ${pool}`, `). If not, ${hang}.`)
      return state !== 'stopped'
        ? [step('Wait for the new machines (', hivemind`fleet list --pool ${pool}`, ').'), compare]
        : [compare, step('If it has, order more machines: ', hivemind`pool change ${pool} --minimum NUMBER`)]
    }
  }),

  'machine-not-joined': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'A machine has not started, or is not ready after five minutes.',
    advice: 'Read its cloud-init log, and check its firewalls.',
    cause: (start: { failure: string } | (OfMachine & { hasJoined: boolean })) => {
      if ('failure' in start) return start.failure
      const state = start.hasJoined ? 'has joined, and is not ready' : 'has not joined'
      return `machine ${start.machine} ${state} after ${LATE_MINUTES} minutes: ${start.why}`
    },
    remedy: () => [
      step('Read /var/log/cloud-init-output.log on the machine.'),
      step(
        'The machine must reach the voters and download the package, its firewalls must let the voters reach its ' +
          'ports (or set --port-check off), and it must run a role that reports its connections.'
      )
    ]
  }),

  'machine-not-reached': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'A machine receives clients, although no voter could reach its ports.',
    advice: 'Open the ports, or run `pool change` with `--port-check off`.',
    cause: ({ machine, why }: OfPool & OfMachine) =>
      `machine ${machine} receives clients, but they may be unable to connect: ${why}`,
    remedy: ({ pool }) => [
      step('If your firewall allows clients but not the voters, set --port-check off for the pool.'),
      step('Otherwise remove the cause, set --port-check on,'),
      step('and replace the machines: ', hivemind`pool refresh ${pool}`)
    ]
  }),

  'machine-unreachable': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'Machines are not responding, but still cost money.',
    advice: 'Start or delete them.',
    cause: (machines: readonly [string, ...string[]]) =>
      `these machines are not responding, but still cost money: ${machines.join(', ')}`,
    remedy: machines => [step('Start them at the provider, or delete them: ', hivemind`fleet delete ${machines[0]}`)]
  }),

  'machine-not-deleted': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'A machine still exists five minutes after its deletion started.',
    advice: 'Check whether the machine is locked at the provider.',
    cause: ({ machine }: AtProvider) =>
      `machine ${machine} still exists ${LATE_MINUTES} minutes after its deletion began, and still counts towards ` +
      'its pool',
    remedy: ({ provider }) => [
      step(`Unless its node has guest data, check whether the machine is locked at ${provider}, and delete it there.`)
    ]
  }),

  'machine-orphaned': defineProblem({
    about: ['provider'],
    severity: 'warning',
    afterMs: 60_000,
    meaning:
      "A machine has this cluster's label, but is not in the log. It costs money, but is not counted in any budget.",
    advice: 'Read `fleet orphans`, and delete it at the provider.',
    cause: ({ machine, provider, others }: AtProvider & { others: number }) =>
      `${provider} charges for machine ${machine}${others > 0 ? ` and ${others} more` : ''}, ` +
      'which this cluster has labelled but does not manage',
    remedy: ({ provider }) => [
      step('List such machines (', hivemind`fleet orphans`, '),'),
      step(`and delete them at ${provider}, unless they have users or belong to a copy of this cluster.`)
    ]
  }),

  'machine-not-listed': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'A machine is not visible with the new token, so scaling is paused for all pools at that provider.',
    advice: "Set a token for the machine's project.",
    cause: ({ machine, provider }: AtProvider) =>
      `${provider} does not list machine ${machine} since the token has ` +
      'changed. The token may belong to another project, so no pool there grows or shrinks',
    remedy: ({ machine, provider }) => [
      step("Set a token for the machine's project (", setTokenCommand(provider), ').'),
      step('If you have deleted the machine there: ', hivemind`fleet delete ${machine} --force`)
    ]
  }),

  'machine-untracked': defineProblem({
    about: ['machine'],
    severity: 'warning',
    meaning: 'A machine is responding, but its provider does not list it. The fleet keeps it, but cannot delete it.',
    advice: 'Restore its labels at the provider, or delete it there and remove its node.',
    cause: ({ machine, provider }: AtProvider) =>
      `machine ${machine} has answered while ${provider} did not list it, so it may still cost money`,
    remedy: ({ machine, provider }) => [
      step(`Restore its labels hivemind-cluster and hivemind-machine at ${provider}.`),
      step('Or delete it there, and remove its node: ', hivemind`node remove ${machine}`)
    ]
  }),

  'fleet-unconfirmed': defineProblem({
    about: ['role'],
    severity: 'warning',
    adminOnly: true,
    meaning: 'A restored or recovered cluster does not create or delete machines.',
    advice: 'Set `lineage` to the value in the remedy.',
    cause: (_: { lineage: string }) => 'this cluster was restored or recovered, so it creates and deletes no machine',
    remedy: ({ lineage }) => [
      step('If no other cluster uses its pools: ', hivemind`role update fleet --set lineage=${lineage}`)
    ]
  }),

  'drain-stalled': defineProblem({
    about: ['machine'],
    severity: 'info',
    meaning: "A deletion or a refresh has waited an hour for a machine's last connection to close.",
    advice: 'Wait, or delete it with `--force`.',
    cause: ({ machine, why }: OfMachine) =>
      `machine ${machine} has waited over an hour for its last connection to close (${why}), and still costs money`,
    remedy: ({ machine }) => [step('Wait, or close its connections: ', hivemind`fleet delete ${machine} --force`)]
  }),

  'spares-missing': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'The maximum or the budget leaves no room for all spare machines.',
    advice: 'Raise it, or lower `--spares`.',
    cause: ({ pool, why }: OfPool) => `pool ${pool} has ${why}`,
    remedy: ({ pool }) => [raiseLimits(pool), step('or lower --spares.')]
  }),

  'refresh-stopped': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'A refresh is waiting to order a machine, or its new machine has failed.',
    advice: 'Remove the cause, or cancel the refresh.',
    cause: ({ pool, why, hasFailed }: OfPool & { hasFailed: boolean }) =>
      `the refresh of pool ${pool} ${hasFailed ? 'has stopped' : 'waits'}: ${why}`,
    remedy: ({ pool, hasFailed }) => {
      const correction = 'New machines will fail the same way. Correct the image or package, and start again ('
      return [
        hasFailed ? step(correction, hivemind`pool refresh ${pool}`, '),') : raiseLimits(pool),
        step('or end it: ', hivemind`pool refresh ${pool} --cancel`)
      ]
    }
  }),

  'invalid-pool': defineProblem({
    about: ['pool'],
    severity: 'warning',
    meaning: 'The pool is invalid, so it is not managed.',
    advice: "Correct the pool or the role's settings.",
    cause: ({ pool, why }: OfPool & { oldName: string | undefined }) => `pool ${pool} is left alone: ${why}`,
    remedy: ({ pool, oldName }) => {
      if (oldName !== undefined)
        return [step('Restore its old name: ', hivemind`resource change pool/${pool} --name ${oldName}`)]
      return [
        step('Correct the pool (', hivemind`pool change ${pool} OPTIONS`, '),'),
        step('or the role: ', hivemind`role update fleet --set KEY=VALUE`)
      ]
    }
  }),

  'machine-holds-data': defineProblem({
    about: ['machine'],
    severity: 'warning',
    meaning: 'A machine is not deleted, because it has guest disks.',
    advice: 'Drain it, or delete the guests.',
    cause: ({ machine, why, contents }: OfMachine & { contents: string }) =>
      `machine ${machine} is not deleted (${why}), and still costs money: it holds ${contents}`,
    remedy: ({ machine }) => [
      step('Move its guests to other nodes (', hivemind`node drain ${machine}`, '),'),
      step('or delete them and their disks: ', hivemind`vm disks`)
    ]
  }),

  'budget-50': budgetThreshold(50, "Half of the month's budget is spent."),
  'budget-80': budgetThreshold(80, "80 % of the month's budget is spent."),
  'budget-100': budgetThreshold(100, "The month's budget is spent."),

  'budget-exhausted': defineProblem({
    about: ['budget'],
    severity: 'critical',
    meaning: 'A machine is needed, but the budget cannot pay for it until the end of the month.',
    advice: '[Raise the budget](../how-to/machine-pools.md#budgets).',
    cause: (use: OfBudget & { machines: number | undefined }) =>
      `a machine is needed, and ${budgetText(use)} allows ${allowanceText(use.machines)}`,
    remedy: budgetSteps
  })
}

export const problem = problemFactory(problemTypes)
