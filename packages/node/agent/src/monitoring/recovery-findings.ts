/** Findings after a recovery from a lost quorum: nodes that still have the old log, and entries that a node gave up. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId } from '@hivemind/base'
import { dissentingMember, isDegraded, type Kernel, returnedNodes } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import type { AgentContext } from '../runtime/runtime.ts'
import type { Finding } from './finding.ts'
import { finding } from './problem-types/index.ts'

/** In an archive: the entries that the cluster's log lacks, and their number, once the logs have been compared. */
export const DROPPED_FILE = 'dropped.ndjson'
export const COMPARED_FILE = 'dropped.count'

/** Nodes that do not follow the present voters: this one, or connected ones if this one leads or votes. */
export function oldLogFindings(kernel: Kernel): readonly Finding[] {
  const { control, otherLineages, evictionNotice, open, self } = kernel
  const oldLog = (stuck: NodeId, recovered: NodeId, witness: string | null): Finding => {
    const name = control.members.get(stuck)?.name ?? stuck
    const [address = 'ADDRESS'] = control.members.get(recovered)?.addresses ?? []
    return finding('old-log', `node/${name}`, { node: name, witness, address })
  }
  const peers = [...otherLineages].filter(([id]) => open.has(id))
  if (control.voters.includes(self) && !isDegraded(kernel))
    return peers.filter(([, lineage]) => lineage < control.lineage).map(([id]) => oldLog(id, self, null))
  if (!isDegraded(kernel)) return []
  const reporter = evictionNotice?.code === 'HIVE_EPOCH_STALE' ? evictionNotice.from : undefined
  const from = peers.find(([, lineage]) => lineage > control.lineage)?.[0] ?? reporter
  if (from === undefined) return unknownVoterFindings(kernel)
  return [oldLog(self, from, control.members.get(from)?.name ?? from)]
}

/**
 * One member reports voters that this node does not know. They may all have been replaced while it was away, but a
 * single member is not trusted with that, so an operator must confirm it.
 */
function unknownVoterFindings({ control, doubtedPeers, vouchedPeers, open, name }: Kernel): readonly Finding[] {
  const id = [...doubtedPeers].find(id => open.has(id) && !vouchedPeers.has(id))
  const member = id === undefined ? undefined : control.members.get(id)
  if (member === undefined) return []
  const [address = 'ADDRESS'] = member.addresses
  return [finding('unknown-voters', `node/${name}`, { node: name, witness: member.name, address })]
}

/**
 * Detect a split brain, in which voters that a recovery removed still run beside the recovered cluster. This node may
 * be one of them, or may get connections from them.
 */
export function splitFindings(kernel: Kernel): readonly Finding[] {
  const { name, control } = kernel
  const dissenter = dissentingMember(kernel)
  if (dissenter !== null) {
    const witness = control.members.get(dissenter)?.name ?? dissenter
    return [finding('split-cluster', `node/${name}`, { node: name, witness }, { afterMs: 0 })]
  }
  const returned = returnedNodes(kernel)
  return returned.length === 0 ? [] : [finding('split-cluster', `node/${name}`, { returned })]
}

/** The archives of this node that have entries which the cluster's log lacks. They change only between two starts. */
export class DroppedEntries {
  readonly #agent: AgentContext
  readonly #wal: Wal
  #archives: Promise<ReadonlyArray<{ readonly file: string; readonly count: number }>> | null = null

  constructor(agent: AgentContext, wal: Wal) {
    this.#agent = agent
    this.#wal = wal
  }

  async findings(): Promise<readonly Finding[]> {
    const { kernel } = this.#agent
    if (kernel.phase !== 'member' || (this.#archives === null && isDegraded(kernel))) return []
    this.#archives ??= this.#compare()
    const found = (await this.#archives).filter(({ file }) => existsSync(file))
    return found.length === 0
      ? []
      : [
          finding('entries-dropped', `node/${kernel.name}`, {
            node: kernel.name,
            count: found.reduce((sum, { count }) => sum + count, 0),
            files: found.map(({ file }) => file)
          })
        ]
  }

  async #compare(): Promise<ReadonlyArray<{ readonly file: string; readonly count: number }>> {
    const { kernel, dataDirectory, log } = this.#agent
    const root = join(dataDirectory, 'archive')
    const found = []
    for (const archive of existsSync(root) ? readdirSync(root).map(name => join(root, name)) : []) {
      const file = join(archive, DROPPED_FILE)
      const compared = join(archive, COMPARED_FILE)
      try {
        if (!existsSync(compared)) {
          const { saveDroppedEntries } = await import('./dropped-entries.ts')
          const count = await saveDroppedEntries(archive, kernel.self, this.#wal, kernel.control)
          if (count > 0) log.warn({ count, file }, "this node gave up entries that the cluster's log lacks")
        }
        found.push({ file, count: Number(readFileSync(compared, 'utf8')) })
      } catch (error) {
        log.warn({ archive, error: String(error) }, 'cannot compare an archived log; trying again at the next start')
      }
    }
    return found
  }
}
