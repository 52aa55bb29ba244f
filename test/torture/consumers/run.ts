/**
 * `npm run torture -- --consumers`: roles apply events and run tasks through rounds of faults and of a team's changes.
 * After each, they get minutes to catch up, and all that they have done is compared with the log.
 *
 * Needs root, and a network of its own (`enterOwnNetwork`).
 */
import { copyFileSync, mkdtempSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { draw, prng } from '@hivemind/base'
import { networkUnavailable, type Site, until } from '../../rig/index.ts'
import { postgresUnavailable } from '../../rig/programs/postgres.ts'
import { type TaskRun, taskOrderErrors } from './checker.ts'
import { auditBooks, auditMeters, auditNodes } from './examples/audit.ts'
import { Deployment, EXAMPLES } from './examples/deployment.ts'
import { type ConsumerFault, FAULT_BY_NAME } from './faults.ts'
import { CONSUMERS, CONSUMING_ROLES, consumerSite, DatabaseServer, enableRoles, NODES, roleOn } from './site.ts'
import type { Stage } from './stage.ts'
import { OTHER_ROLES } from './team/release.ts'
import { Team } from './team/team.ts'
import { Workload } from './workload.ts'

export interface ConsumerPlan {
  readonly seed: number
  /** The first round is always finished, so 0 is each fault once. */
  readonly minutes: number
  readonly faults: readonly ConsumerFault[]
}

type Say = (line: string) => void

/** A fault that misses its moment so often in a row fails the run. */
const ATTEMPTS_MAX = 15
const LATE_JOIN: ConsumerFault = 'node-joined-late'
const POLL_MS = 200
/** Nothing waits for the tasks between faults, so their queue may be long in the end. */
const QUEUE_MS = 600_000

export const consumersUnavailable = (): string | false => networkUnavailable() || postgresUnavailable()

class ConsumerRun {
  readonly #say: Say
  readonly #stage: Stage
  readonly #seen = new Map<ConsumerFault, number>()
  /** The entries with which the log of each node was seen to begin, once it had lost events. */
  readonly #logStarts = new Map(NODES.map(node => [node, new Set<number>()]))

  constructor(say: Say, stage: Stage) {
    this.#say = say
    this.#stage = stage
  }

  /** @throws {Error} at the first violation */
  async injectFaults({ minutes, faults }: ConsumerPlan): Promise<void> {
    const startMs = performance.now()
    const round: ConsumerFault[] = []
    await this.#settle()
    while (faults.some(fault => !this.#seen.has(fault)) || performance.now() < startMs + minutes * 60_000) {
      if (round.length === 0) round.push(...faults)
      // The first late join comes last in its round, or it would only wait for a compaction.
      const postponed = round.length > 1 && round.at(-1) === LATE_JOIN && !this.#seen.has(LATE_JOIN) ? 1 : 0
      for (const fault of round.splice(draw(this.#stage.chance, round.length - postponed), 1)) {
        const summary = await this.#inject(fault)
        this.#seen.set(fault, (this.#seen.get(fault) ?? 0) + 1)
        this.#say(`${((performance.now() - startMs) / 1_000).toFixed(0).padStart(4)} s  ${fault}: ${summary}`)
        await this.#settle()
      }
    }
  }

  /** @throws {Error} if something is missing in the end */
  async finish(): Promise<void> {
    const { site, workload } = this.#stage
    await until('every log to be compacted', async () => {
      await pause(POLL_MS)
      await this.#noteCompactions()
      return [...this.#logStarts.values()].every(({ size }) => size > 0)
    })
    await workload.stop()
    await until(
      'all tasks to be done',
      async () => {
        await pause(POLL_MS)
        const client = site.a.client
        await workload.readLog(client) // The node then has every accepted task.
        const { items } = await client.call('task-list', { query: { limit: 5_000 } })
        const task = items.find(({ state }) => state !== 'done')
        if (task !== undefined) throw new Error(`${task.id} is ${task.state} ${task.waitsFor}`)
        return true
      },
      QUEUE_MS
    )
    await auditMeters(this.#stage)
    await this.#settle()
    const ran = new Set((await this.#taskRuns()).map(({ number }) => number)).size
    if (ran === 0 || ran < workload.acceptedTasks) throw new Error(`${ran} of ${workload.acceptedTasks} tasks ran`)
    if (workload.answers.acknowledged.size === 0) throw new Error('no event was acknowledged')
    throwFirst(workload.expected.answerErrors(workload.answers))
  }

  report(): void {
    const { expected, answers, acceptedTasks, readIndex, laws } = this.#stage.workload
    this.#say(`faults: ${[...this.#seen].map(([fault, count]) => `${count} ${fault}`).join(', ')}`)
    this.#say(`compactions: ${[...this.#logStarts].map(([node, { size }]) => `${size} on ${node}`).join(', ')}`)
    this.#say(
      `${readIndex} entries, ${expected.indexes.size} events, ${answers.acknowledged.size} acknowledged to clients, ${expected.refused.size} refused in the log, ${acceptedTasks} tasks`
    )
    this.#say(
      `examples: ${laws.charges.length} usage events, ${laws.invoices.length} invoices, ${laws.history.length} events about nodes, ${laws.users.length} users`
    )
  }

  async #inject(fault: ConsumerFault): Promise<string> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const summary = await FAULT_BY_NAME[fault](this.#stage)
      if (summary !== null) return summary
      await this.#settle()
    }
    throw new Error(`${fault} was not seen in ${ATTEMPTS_MAX} attempts`)
  }

  /** Wait until all consumers have the events that are in the log now, and check them. */
  async #settle(): Promise<void> {
    const { workload } = this.#stage
    await workload.readLeadersLog()
    const index = [...workload.expected.indexes.values()].at(-1) ?? 1
    try {
      await until(`all consumers to reach entry ${index}`, async () => {
        await pause(POLL_MS)
        return (await workload.slowestIndex()) >= index
      })
    } finally {
      // A consumer that does not catch up may have made a mistake before, which says more than the timeout.
      await this.#check()
    }
    await auditBooks(this.#stage)
    await auditNodes(this.#stage)
    await this.#noteCompactions()
  }

  async #check(): Promise<void> {
    const { server, workload } = this.#stage
    const deliveries = await server.query<{ consumer: string; numbers: number[] }>(
      'select consumer, json_agg(number order by id) as numbers from deliveries group by consumer'
    )
    await workload.readLeadersLog() // After the query, so that it has every event that was delivered.
    for (const { consumer, numbers } of deliveries) {
      const promise = consumer === 'ledger' ? 'exactly once' : 'at least once'
      throwFirst(workload.expected.deliveryErrors(consumer, numbers, promise))
    }
    throwFirst([...taskOrderErrors(await this.#taskRuns()), ...workload.failures])
  }

  #taskRuns(): Promise<TaskRun[]> {
    return this.#stage.server.query<TaskRun>('select fence, number from task_runs order by id')
  }

  async #noteCompactions(): Promise<void> {
    const { site, workload } = this.#stage
    const [firstEventIndex = Infinity] = workload.expected.indexes.values()
    for (const [node, starts] of this.#logStarts) {
      const { firstIndex } = await until(`the status of ${node}`, () => site.node(node).client.status())
      if (firstIndex > firstEventIndex) starts.add(firstIndex)
    }
  }
}

function throwFirst([violation]: readonly string[]): void {
  if (violation !== undefined) throw new Error(violation)
}

/** @returns a folder with the log of each agent, the state of its roles, and what the team has typed and read */
async function keepEvidence(site: Site, team: Team): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'hivemind-consumers-'))
  const ofExamples = EXAMPLES.flatMap(({ elected, onEveryNode }) => [elected, onEveryNode])
  const names = [...CONSUMING_ROLES, ...ofExamples, ...Object.values(OTHER_ROLES)]
  for (const { name, dataDir } of site.nodes.values()) {
    copyFileSync(join(dataDir, 'agent.log'), join(folder, `${name}.log`))
    const roles = await Promise.all(names.map(role => roleOn(site, role, name).catch(String)))
    writeFileSync(join(folder, `${name}-roles.json`), JSON.stringify(roles, null, 2))
  }
  writeFileSync(join(folder, 'team.log'), team.transcript.join('\n'))
  return folder
}

/** @returns the violation that has ended the run, if any */
export async function tortureConsumers(say: Say, plan: ConsumerPlan): Promise<readonly string[]> {
  const missing = consumersUnavailable()
  if (missing !== false) throw new Error(`--consumers ${missing}`)
  const site = consumerSite()
  const server = new DatabaseServer()
  const workload = new Workload(site, server)
  const examples = new Deployment(site, server)
  const team = new Team(site, examples)
  const run = new ConsumerRun(say, { site, server, examples, workload, team, chance: { prng: prng(plan.seed) } })
  try {
    await Promise.all([server.start(site), site.voters(NODES.length)])
    await enableRoles(site)
    await examples.start()
    await workload.start(examples)
    await run.injectFaults(plan)
    await run.finish()
    say(`seed ${plan.seed}: no violation by ${CONSUMERS.length} consumers and ${EXAMPLES.length} examples`)
    return []
  } catch (error) {
    const violation = error instanceof Error ? error.message : String(error)
    say(`VIOLATION with seed ${plan.seed}: ${violation}`)
    say(`the logs of the agents are in ${await keepEvidence(site, team)}`)
    return [violation]
  } finally {
    run.report()
    await workload.stop()
    await server.postgres.stop()
    await site.stop()
  }
}
