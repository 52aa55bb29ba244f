/**
 * Changes the desired state of many processes in the order of their dependencies, and tells what became of each. Every
 * process has its own entry in the log, so an interrupted command is finished by running it again.
 */
import type { Client, Process } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, pause, throwIfInterrupted } from '@hivemind/command'
import { renderTable } from '@hivemind/command/output'
import { hasSettled, type StateOptions, stateCell } from '../../../cluster/processes.ts'
import { dependenciesOf, stagesOf } from './dependency-order.ts'
import { listSelected, type Selection } from './selection.ts'

/**
 * `planned`: in a dry run. `requested`: not waited for. `pending`: it is in the log, and its node has not done it yet.
 * `skipped`: left alone on purpose. `blocked`: it could not be requested.
 */
type Result = 'done' | 'unchanged' | 'planned' | 'requested' | 'skipped' | 'pending' | 'failed' | 'blocked'

export interface Outcome {
  readonly process: Process
  readonly result: Result
  readonly note: string
}

interface Batch extends Omit<StateOptions, 'reason'>, Selection {
  readonly wanted: 'online' | 'offline'
  readonly reason: string
  /** Whether a process that has failed gets a new request, which makes its node try again. */
  readonly retries: boolean
}

const POLL_MS = 250
const INCOMPLETE: ReadonlySet<Result> = new Set(['pending', 'failed', 'blocked'])
const AGAIN = 'Run the command again to finish.'

export const outcome = (process: Process, result: Result, note = ''): Outcome => ({ process, result, note })
export const isIncomplete = ({ result }: Outcome): boolean => INCOMPLETE.has(result)

const needsRequest = ({ wanted, state, settled }: Process, batch: Batch): boolean =>
  wanted !== batch.wanted || (batch.retries && settled && state === 'FAILED')

const settledOutcome = (process: Process, result: Result): Outcome =>
  process.state === 'FAILED' ? outcome(process, 'failed', process.problem) : outcome(process, result)

/** @throws {HivemindError} when the first write fails, so that nothing was changed */
export async function changeProcesses(
  context: Context,
  processes: readonly Process[],
  batch: Batch
): Promise<readonly Outcome[]> {
  const client = await context.client()
  const dependencies = dependenciesOf((await client.call('role-list')).items)
  const stages = stagesOf(processes, dependencies)
  const requests = new Requests(client, batch, context.io.stop)
  const outcomes: Outcome[] = []
  for (const stage of batch.wanted === 'online' ? stages : stages.toReversed()) {
    const down = batch.wanted === 'online' ? rolesDown(outcomes) : []
    const requested: Outcome[] = []
    for (const process of stage) {
      const lacks = down.find(role => dependencies.get(process.role)?.has(role))
      requested.push(
        lacks !== undefined && needsRequest(process, batch)
          ? outcome(process, 'blocked', `it needs role ${lacks}, which has no started process`)
          : await requests.send(process)
      )
    }
    outcomes.push(...(batch.detach || batch['dry-run'] ? requested : await waitForStage(context, requested, batch)))
  }
  return outcomes
}

const rolesDown = (outcomes: readonly Outcome[]): readonly string[] =>
  [...Map.groupBy(outcomes, ({ process }) => process.role)].flatMap(([role, own]) =>
    own.every(isIncomplete) ? role : []
  )

class Requests {
  readonly #client: Client
  readonly #batch: Batch
  readonly #stop: AbortSignal
  #hasWritten = false
  /** An error that the next request would get too. */
  #lasting: HivemindError | null = null

  constructor(client: Client, batch: Batch, stop: AbortSignal) {
    this.#client = client
    this.#batch = batch
    this.#stop = stop
  }

  async send(process: Process): Promise<Outcome> {
    const { wanted, reason, 'dry-run': dryRun } = this.#batch
    if (!needsRequest(process, this.#batch))
      return hasSettled(process) ? settledOutcome(process, 'unchanged') : outcome(process, 'requested')
    if (this.#lasting !== null) return outcome(process, 'blocked', `not tried after ${this.#lasting.code}`)
    throwIfInterrupted(this.#stop, AGAIN)
    try {
      const body = { wanted, reason, dryRun }
      const { item } = await this.#client.call('process-want', { params: { name: process.id }, body })
      this.#hasWritten ||= !dryRun
      return outcome(item.process, dryRun ? 'planned' : 'requested')
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
      const isAboutIt = error.details.exit === EXIT.notFound || error.details.exit === EXIT.conflict
      if (!isAboutIt && !this.#hasWritten) throw error
      if (!isAboutIt) this.#lasting = error
      return outcome(process, 'blocked', `${error.code}: ${error.message}`)
    }
  }
}

/** Wait until each requested process has its state, has failed, or cannot be reached. */
async function waitForStage(context: Context, stage: readonly Outcome[], batch: Batch): Promise<readonly Outcome[]> {
  const {
    progress,
    io: { stop }
  } = context
  const client = await context.client()
  const end = performance.now() + batch.wait
  for (let outcomes = stage; ;) {
    const open = outcomes.filter(({ result }) => result === 'requested').length
    if (open === 0) return outcomes
    progress.step(`waiting for ${open} of ${stage.length} processes to be ${batch.wanted}`)
    await pause(POLL_MS, stop)
    throwIfInterrupted(stop, AGAIN)
    const now = new Map((await listSelected(client, batch)).map(process => [process.id, process]))
    const away = await unreachableNodes(client, [...now.values()])
    const isLate = performance.now() >= end
    outcomes = outcomes.map(before =>
      before.result === 'requested' ? updatedOutcome(before, now.get(before.process.id), batch, away, isLate) : before
    )
  }
}

/** The IDs of the unreachable nodes. UNKNOWN alone proves nothing: a process also has it before its first report. */
export async function unreachableNodes(client: Client, processes: readonly Process[]): Promise<ReadonlySet<string>> {
  if (processes.every(({ state }) => state !== 'UNKNOWN')) return new Set()
  return new Set((await client.members()).flatMap(({ id, condition }) => (condition === 'unreachable' ? id : [])))
}

function updatedOutcome(
  before: Outcome,
  process: Process | undefined,
  { wanted }: Batch,
  away: ReadonlySet<string>,
  isLate: boolean
): Outcome {
  if (process === undefined) return outcome(before.process, 'blocked', 'it was removed meanwhile')
  const isCurrent = process.version >= before.process.version
  if (process.version > before.process.version && process.wanted !== wanted)
    return outcome(process, 'blocked', `somebody else set it to ${process.wanted} in the meantime`)
  if (process.wanted === wanted && isCurrent && hasSettled(process)) return settledOutcome(process, 'done')
  const verb = wanted === 'online' ? 'starts' : 'stops'
  if (away.has(process.nodeId))
    return outcome(process, 'pending', `${process.node} is unreachable; it ${verb} the process when it is back`)
  return isLate ? outcome(process, 'pending', `--wait timed out; its node still ${verb} it`) : before
}

/** @returns 10 unless all is done that was asked for */
export function showOutcomes(
  { output }: Context,
  action: string,
  outcomes: readonly Outcome[],
  dryRun: boolean
): ExitCode {
  const complete = !outcomes.some(isIncomplete)
  const counts = [...Map.groupBy(outcomes, ({ result }) => result)].map(([result, some]) => `${some.length} ${result}`)
  const summary = `${action}${complete ? '' : ' is incomplete'}: ${counts.join(', ')}`
  output.show({
    kind: 'ProcessOutcomeList',
    more: { action, complete, dryRun },
    items: outcomes.map(({ process: { id, name, node, role, state }, result, note }) => ({
      id,
      name,
      node,
      role,
      state,
      result,
      note
    })),
    text: style =>
      outcomes.length === 0
        ? `no process to ${action}`
        : [
            renderTable(
              {
                columns: [
                  { title: 'NAME' },
                  { title: 'NODE' },
                  { title: 'STATE' },
                  { title: 'RESULT' },
                  { title: 'NOTE' }
                ],
                rows: outcomes.map(({ process, result, note }) => [
                  process.name,
                  process.node || '-',
                  stateCell(process),
                  result,
                  note || '-'
                ]),
                empty: ''
              },
              style
            ),
            summary,
            ...(dryRun ? ['(dry run: nothing was changed)'] : [])
          ].join('\n')
  })
  return complete ? EXIT.ok : EXIT.partial
}

/** The reason in the log: the command, and what the user gave. */
export const reasonFor = (command: string, given: string | undefined): string =>
  given ? `${command}: ${given}` : command

/** Whether the cluster can start and stop a process: it is managed, and its node is still a member. */
export const isControlled = ({ managed, node }: Process): boolean => managed && node !== ''
