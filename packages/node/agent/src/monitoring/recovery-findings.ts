/** Findings after a recovery from a lost quorum: nodes that still have the old log, and entries that a node gave up. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeId } from '@hivemind/base'
import { dissentingMember, isDegraded, type Kernel, returnedNodes } from '@hivemind/kernel'
import type { Wal } from '@hivemind/wal'
import type { AgentContext } from '../runtime/runtime.ts'
import type { Finding } from './finding.ts'

/** In an archive: the entries that the cluster's log lacks, and their number, once the logs have been compared. */
export const DROPPED_FILE = 'dropped.ndjson'
export const COMPARED_FILE = 'dropped.count'

/** Nodes that do not follow the present voters: this one, or connected ones if this one leads or votes. */
export function oldLogFindings (kernel: Kernel): readonly Finding[] {
  const { control, otherLineages, evictionNotice, open, self } = kernel
  const finding = (stuck: NodeId, recovered: NodeId, cause: string): Finding => {
    const name = control.members.get(stuck)?.name ?? stuck
    const [address = 'ADDRESS'] = control.members.get(recovered)?.addresses ?? []
    return {
      role: '', type: 'old-log', object: `node/${name}`, severity: 'warning',
      cause: `${name} has the log from before a recovery${cause}`,
      remedy: `If you recovered the cluster, run on ${name}: hivemind agent start --peer ${address}`
    }
  }
  const peers = [...otherLineages].filter(([id]) => open.has(id))
  if (control.voters.includes(self) && !isDegraded(kernel))
    return peers
      .filter(([, lineage]) => lineage < control.lineage)
      .map(([id]) => finding(id, self, ', and does not follow'))
  if (!isDegraded(kernel)) return []
  const reporter = evictionNotice?.code === 'HIVE_EPOCH_STALE' ? evictionNotice.from : undefined
  const from = peers.find(([, lineage]) => lineage > control.lineage)?.[0] ?? reporter
  if (from === undefined) return unknownVoterFindings(kernel)
  return [finding(self, from, `, says ${control.members.get(from)?.name ?? from}, which is no voter in that log`)]
}

/**
 * One member reports voters that this node does not know. They may all have been replaced while it was away, but a
 * single member is not trusted with that, so an operator must confirm it.
 */
function unknownVoterFindings ({ control, doubtedPeers, vouchedPeers, open, name }: Kernel): readonly Finding[] {
  const id = [...doubtedPeers].find(id => open.has(id) && !vouchedPeers.has(id))
  const member = id === undefined ? undefined : control.members.get(id)
  return member === undefined ? [] : [{
    role: '', type: 'unknown-voters', object: `node/${name}`, severity: 'warning',
    cause: `${member.name} reports other voters than ${name} knows, and is not believed alone`,
    remedy: `If you changed the voters while ${name} was away, run there: hivemind agent start --peer ` +
      (member.addresses[0] ?? 'ADDRESS')
  }]
}

/**
 * Detect a split brain, in which voters that a recovery removed still run beside the recovered cluster. This node may
 * be one of them, or may get connections from them.
 */
export function splitFindings (kernel: Kernel): readonly Finding[] {
  const { name, control } = kernel
  const about = { role: '', type: 'split-cluster', object: `node/${name}`, severity: 'critical' } as const
  const dissenter = dissentingMember(kernel)
  if (dissenter !== null) {
    const other = control.members.get(dissenter)?.name ?? dissenter
    return [{
      ...about, afterMs: 0,
      cause: `${other} says that the cluster went on without ${name}, and is not believed alone; what is written here ` +
        'may be lost',
      remedy: `On ${other}, run: hivemind epoch show. If it was recovered, run on ${name}: hivemind agent stop`
    }]
  }
  const returned = returnedNodes(kernel).join(', ')
  return returned === '' ? [] : [{
    ...about,
    cause: `nodes that a recovery removed run with the old log, and may accept writes as a second cluster: ${returned}`,
    remedy: `On ${returned}: hivemind agent stop. Keep the data directories if you need what was written there`
  }]
}

/** The archives of this node that have entries which the cluster's log lacks. They change only between two starts. */
export class DroppedEntries {
  readonly #agent: AgentContext
  readonly #wal: Wal
  #archives: Promise<ReadonlyArray<{ readonly file: string, readonly count: number }>> | null = null

  constructor (agent: AgentContext, wal: Wal) {
    this.#agent = agent
    this.#wal = wal
  }

  async findings (): Promise<readonly Finding[]> {
    const { kernel } = this.#agent
    if (kernel.phase !== 'member' || (this.#archives === null && isDegraded(kernel))) return []
    this.#archives ??= this.#compare()
    const found = (await this.#archives).filter(({ file }) => existsSync(file))
    return found.length === 0 ? [] : [{
      role: '', type: 'entries-dropped', object: `node/${kernel.name}`, severity: 'warning', afterMs: 0,
      cause: `${kernel.name} gave up ${found.reduce((sum, { count }) => sum + count, 0)} entries that the cluster's ` +
        'log lacks; they may have been acknowledged',
      remedy: `Repeat the changes that you need, then move away or delete ${found.map(({ file }) => file).join(' and ')}`
    }]
  }

  async #compare (): Promise<ReadonlyArray<{ readonly file: string, readonly count: number }>> {
    const { kernel, dataDirectory, log } = this.#agent
    const root = join(dataDirectory, 'archive')
    const found = []
    for (const archive of existsSync(root) ? readdirSync(root).map(name => join(root, name)) : []) {
      const [file, compared] = [join(archive, DROPPED_FILE), join(archive, COMPARED_FILE)]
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
