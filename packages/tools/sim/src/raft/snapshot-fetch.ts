/**
 * Catches up by copying committed history from another node's disk, when that node's log in memory begins too late.
 * Raft section 7.
 *
 * Pure. As agent/replication/log-client.ts: entries that agree stay, others are replaced, and Raft is told when all is
 * durable.
 */
import { type Index, index, type NodeId, term as toTerm } from '@hivemind/base'
import type { Entry } from '@hivemind/raft'
import { marksOf } from '../marks.ts'
import { isCut } from '../network.ts'
import { observe, tally } from '../simulation.ts'
import { afterWrites, type Disk, type Write, write } from './disk.ts'
import { deliver, type RaftNode } from './node.ts'
import type { RaftSimulation } from './simulation.ts'
import { copyOf, type StateMachine, stateText } from './state-machine.ts'

export interface Fetch {
  readonly from: NodeId
  readonly through: Index
  readonly at: number
}

/** Finish a fetch that is due. If it fails, a later offer starts another one. */
export function continueFetch(sim: RaftSimulation, node: RaftNode): void {
  const { fetch } = node
  if (fetch === null || sim.tick < fetch.at) return
  if (fetch.at === Number.POSITIVE_INFINITY) return
  const source = sim.nodes.get(fetch.from)
  const reached = source?.raft != null && !isCut(sim.net, fetch.from, node.id) && source.machine.index >= fetch.through
  if (source === undefined || !reached) {
    tally(sim, 'fetches failed')
    node.fetch = null
    return
  }
  node.fetch = { ...fetch, at: Number.POSITIVE_INFINITY }
  const state = copyOf(source.machine)
  const history = source.disk.log.slice(0, state.index)
  // What the disk lacks is only known after the pending writes.
  afterWrites(node.disk, () => {
    const missing = historyWrite(node.disk as Disk<unknown>, history)
    const done = (): void => {
      install(sim, node, fetch.from, state)
    }
    if (missing === null) return done()
    const { truncateFrom, entries } = missing
    const term = node.raft?.term ?? toTerm(0)
    observe(sim, { type: 'wrote', node: node.id, term, leads: false, truncateFrom, entries: marksOf(entries) })
    write(sim, node.disk, missing, () => {
      observe(sim, { type: 'synced', node: node.id, hard: null, truncateFrom, entries: marksOf(entries) })
      done()
    })
  })
}

/** What a disk lacks of a committed history, replacing conflicting entries; null if it has all. */
export function historyWrite(disk: Pick<Disk<unknown>, 'log'>, history: readonly Entry[]): Write | null {
  const differs = history.findIndex((entry, at) => disk.log[at]?.term !== entry.term)
  const entries = differs === -1 ? [] : history.slice(differs)
  const first = entries[0]
  if (first === undefined) return null
  const truncateFrom = first.index <= disk.log.length ? first.index : null
  return { hard: null, truncateFrom, entries, commit: index(0) }
}

function install(sim: RaftSimulation, node: RaftNode, from: NodeId, state: StateMachine): void {
  node.fetch = null
  if (state.index > node.machine.index) {
    node.machine = state
    node.disk.saved = copyOf(state)
    observe(sim, { type: 'installed', node: node.id, index: state.index, state: stateText(state) })
    tally(sim, 'snapshots installed')
  }
  const { index, term, configuration } = state
  deliver(sim, node, { type: 'snapshot-installed', from, point: { index, term, configuration } })
}
