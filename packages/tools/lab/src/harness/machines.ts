/**
 * What a demo shows of the role `fleet`: its decisions, as it writes them to the log, and its machines with their load.
 */
import type { Client } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import { bar, paint, printable, renderTable, type Style } from '@hivemind/command/output'
import type { DefinitionOf, MACHINE } from '@hivemind/contracts'

interface Decision {
  readonly at: string
  readonly machine: string
  readonly state: string
  readonly reason: string
}

/** An entry of a role about a resource, as far as it matters here. */
interface Entry {
  readonly role?: string
  readonly fact?: {
    readonly type: string
    readonly body: {
      readonly id: string
      readonly name?: string
      readonly kind?: string
      readonly definition?: Partial<DefinitionOf<typeof MACHINE>>
    }
  }
}

const KEPT_MAX = 1_000

export class Decisions {
  /** The latest ones, oldest first. */
  readonly latest: Decision[] = []
  created = 0
  deleted = 0
  most = 0
  /** Names of the present machines, by resource. */
  readonly #present = new Map<string, string>()
  readonly #decided: (decision: Decision) => void

  constructor(decided: (decision: Decision) => void) {
    this.#decided = decided
  }

  /** Follow the log until the client closes, or the signal aborts. */
  async follow(log: Pick<Client['log'], 'follow'>, signal: AbortSignal): Promise<void> {
    for await (const { type, at, payload } of log.follow({ from: 1, signal })) {
      if (type === 'role-wrote') this.#read(payload as Entry, at ?? '')
    }
  }

  #read({ role, fact }: Entry, at: string): void {
    if (role !== 'fleet' || fact === undefined) return
    const {
      type,
      body: { id, name = '', definition: { state = '', reason = '' } = {} }
    } = fact
    if (type === 'resource-removed') {
      const machine = this.#present.get(id)
      if (!this.#present.delete(id) || machine === undefined) return
      this.deleted++
      this.#add({ at, machine, state: 'gone', reason: 'its node has left the cluster' })
    } else if (state !== '') {
      if (state === 'booting') this.created++
      this.#present.set(id, name)
      this.most = Math.max(this.most, this.#present.size)
      this.#add({ at, machine: name, state, reason })
    }
  }

  #add(decision: Decision): void {
    this.latest.push(decision)
    if (this.latest.length > KEPT_MAX) this.latest.shift()
    this.#decided(decision)
  }
}

/** A row of `hivemind fleet list`. */
export interface Machine {
  readonly name: string
  readonly state: string
  /** Connections or open requests; null when there is no current report. */
  readonly connections: number | null
  /** How many connections fit on the machine; null if it has no fixed capacity. */
  readonly capacity: number | null
  readonly since: string
  readonly reason: string
}

const DECISIONS = 10
/** The provider of a demo may fail on purpose. */
const ATTEMPTS = 5
/** The number of recorded decisions to replay. */
const HISTORY = 100
const PAINTS = { ready: 'green', draining: 'yellow', deleting: 'yellow', failed: 'red' } as const
const paintOf = (state: string): (typeof PAINTS)[keyof typeof PAINTS] | null =>
  Object.hasOwn(PAINTS, state) ? PAINTS[state as keyof typeof PAINTS] : null

export const listMachines = async (client: Client): Promise<readonly Machine[]> =>
  (await askFleet(client, 'list')) as readonly Machine[]

/** Machines at the provider that the log does not contain; null if the provider does not say. */
export async function countOrphans(client: Client): Promise<number | null> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const answer = await client.askRole({ role: 'fleet', ask: 'orphans', input: {}, reads: true }).catch(() => null)
    if (answer?.type === 'reply') return (answer.reply.item.answer as unknown as readonly unknown[]).length
  }
  return null
}

/** How many decisions are in the log, and how many of them are the same when they are made again. */
export async function replayDecisions(
  client: Client
): Promise<{ readonly recorded: number; readonly replayedSame: number }> {
  const rows = (await askFleet(client, 'scale-history', { count: HISTORY })) as ReadonlyArray<{
    readonly replay: string
  }>
  return { recorded: rows.length, replayedSame: rows.filter(({ replay }) => replay === 'same').length }
}

async function askFleet(client: Client, ask: string, input = {}): Promise<readonly unknown[]> {
  try {
    const answer = await client.askRole({ role: 'fleet', ask, input, reads: true })
    return answer.type === 'reply' ? (answer.reply.item.answer as unknown as readonly unknown[]) : []
  } catch (error) {
    if (error instanceof HivemindError) return [] // The role moves to another voter.
    throw error
  }
}

export const decisionText = ({ at, machine, state, reason }: Decision, style: Style): string =>
  `${paint(style, 'dim', at.slice(11, 19))}  ${machine} ${paint(style, paintOf(state), state)}: ${printable(reason)}`

/** @param load - title of the column with the load */
export function machinesText(
  machines: readonly Machine[],
  decisions: readonly Decision[],
  load: string,
  style: Style
): string {
  const rows = machines.map(({ name, state, connections, capacity, reason }) => [
    name,
    { text: state, paint: paintOf(state) },
    connections === null
      ? '-'
      : capacity === null
        ? String(connections)
        : `${bar(style, connections / capacity)} ${connections} of ${capacity}`,
    reason
  ])
  const titles = [{ title: 'MACHINE' }, { title: 'STATE' }, { title: load }]
  const columns = [...titles, { title: 'REASON', cut: true as const }]
  return [
    renderTable({ columns, rows, empty: 'no machines' }, style),
    '',
    ...decisions.slice(-DECISIONS).map(decision => decisionText(decision, style))
  ].join('\n')
}
