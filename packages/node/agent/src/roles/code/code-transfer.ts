/**
 * Transfers of archives between nodes: fetches one by its hash from any node that has it, and sends those stored here.
 *
 * An interrupted transfer continues where it ended, also from another node, and after a restart.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { LIMITS, type NodeId } from '@hivemind/base'
import { fetchFromAny } from '@hivemind/system/transfer'
import { codeError } from '../../calls/role-errors.ts'
import type { Input, Values } from '../../calls/table.ts'
import { shuffled } from '../../calls/voters.ts'
import type { NodeServices } from '../process/node-services.ts'
import type { ArchiveStore } from './archive-store.ts'

/** Transfers that a node sends at once. Others ask the next node. */
const SENT_MAX = 16
/** Members without a vote that are asked after the voters. */
const OTHERS_ASKED_MAX = 8
/** A slower transfer is started again, and continues. */
const TRANSFER_MS = 600_000
const PROGRESS_MS = 500

export type CodeServices = Pick<NodeServices, 'self' | 'dataDirectory' | 'control' | 'now' | 'calls' | 'log'>

/** The progress of one voter in fetching an archive. */
export interface Copy {
  readonly member: NodeId
  received: number
  problem: string
}

/** Makes room for what is still missing of an archive of this size. @throws {HivemindError} HIVE_ROLE_CODE */
export type Reserve = (sha256: string, bytes: number) => void

export const shortHash = (sha256: string): string => sha256.slice(0, 12)

export class CodeTransfer {
  readonly #node: CodeServices
  readonly #store: ArchiveStore
  readonly #stopped: AbortSignal
  readonly #fetching = new Map<string, Promise<void>>()
  #sent = 0

  constructor(node: CodeServices, store: ArchiveStore, stopped: AbortSignal) {
    this.#node = node
    this.#store = store
    this.#stopped = stopped
  }

  /**
   * Fetch an archive unless it is here.
   *
   * @param reserve - called before each write, because other transfers take space too, and the sender may have lied
   * @param first - the node to ask first
   * @throws {HivemindError} HIVE_ROLE_CODE when no node can send it
   */
  async fetch(sha256: string, reserve: Reserve, first?: NodeId): Promise<void> {
    if (this.#store.bytesOf(sha256) > 0) return
    const fetching = this.#fetching.get(sha256) ?? this.#fetchFromAny(sha256, reserve, first)
    this.#fetching.set(sha256, fetching)
    await fetching.finally(() => this.#fetching.delete(sha256))
  }

  async #fetchFromAny(sha256: string, reserve: Reserve, first?: NodeId): Promise<void> {
    await fetchFromAny(this.#sources(first), {
      fetchFrom: async member => await this.#fetchFrom(member, sha256, reserve),
      describeFailure: (member, error) => {
        if (this.#stopped.aborted) throw error
        const { name = member } = this.#node.control().members.get(member) ?? {}
        return `${name}: ${error.message}`
      },
      giveUp: failures =>
        codeError(
          `no node can send the code ${shortHash(sha256)}; ${failures.slice(0, 3).join('; ') || 'none is known'}`
        )
    })
  }

  /** Voters have every archive that is needed. Random order spreads the load. */
  #sources(first?: NodeId): readonly NodeId[] {
    const { voters, members } = this.#node.control()
    const others = shuffled([...members.keys()].filter(id => !voters.includes(id))).slice(0, OTHERS_ASKED_MAX)
    const all = new Set([...(first === undefined ? [] : [first]), ...shuffled(voters), ...others])
    all.delete(this.#node.self.id)
    return [...all]
  }

  async #fetchFrom(member: NodeId, sha256: string, reserve: Reserve): Promise<void> {
    const signal = AbortSignal.any([this.#stopped, AbortSignal.timeout(TRANSFER_MS)])
    const from = this.#store.received(sha256)
    let offset = from
    let total = 0
    for await (const value of this.#node.calls.stream(member, 'role-code-read', { sha256, from }, signal)) {
      const { bytes = 0, data = '' } = value
      const part = Buffer.from(data, 'base64')
      total ||= bytes
      const end = offset + part.length
      if (total > LIMITS.codeArchiveBytesMax || end > total) throw codeError(`it sent ${end} of ${total} bytes`)
      if (part.length === 0) continue
      reserve(sha256, total)
      offset = this.#store.append(sha256, offset, part)
    }
    if (offset < total) throw codeError(`it sent ${offset} of ${total} bytes`)
    if (await this.#store.complete(sha256)) return
    // The first part may be another node's mistake.
    if (from > 0) return await this.#fetchFrom(member, sha256, reserve)
    throw codeError('the data that it sent does not match the hash')
  }

  /** Answer `role-code-read`: the size of an archive, and its bytes. */
  async *send({ sha256, from }: Input<'role-code-read'>): Values<'role-code-read'> {
    const total = this.#store.bytesOf(sha256)
    if (total === 0) throw codeError('it does not have the archive')
    if (this.#sent >= SENT_MAX) throw codeError('it is busy')
    this.#sent++
    try {
      yield { bytes: total }
      for (let offset = from; offset < total; offset += LIMITS.stateChunkBytes)
        yield { data: this.#store.read(sha256, offset, LIMITS.stateChunkBytes).toString('base64') }
    } finally {
      this.#sent--
    }
  }

  /** Answer `role-code-keep`: fetch an archive from the caller, or from another node, and report the progress. */
  async *keep({ sha256, bytes }: Input<'role-code-keep'>, member: NodeId, reserve: Reserve): Values<'role-code-keep'> {
    if (this.#store.bytesOf(sha256) === 0) reserve(sha256, bytes)
    const fetched = this.fetch(sha256, reserve, member).then(() => true)
    while (!(await Promise.race([fetched, delay(PROGRESS_MS, false)]))) yield { received: this.#store.received(sha256) }
    yield { received: this.#store.bytesOf(sha256) }
  }

  /** Have a node keep a copy. `copy` follows the progress. Never rejects. */
  async sendTo(copy: Copy, sha256: string, token: string | undefined): Promise<void> {
    const bytes = this.#store.bytesOf(sha256)
    copy.problem = ''
    try {
      const signal = AbortSignal.any([this.#stopped, AbortSignal.timeout(TRANSFER_MS)])
      for await (const value of this.#node.calls.stream(
        copy.member,
        'role-code-keep',
        { sha256, bytes, token },
        signal
      ))
        copy.received = value.received
    } catch (error) {
      copy.problem = (error as Error).message
    }
  }
}
