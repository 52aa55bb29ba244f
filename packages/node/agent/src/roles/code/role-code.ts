/**
 * The code of roles that is distributed in archives: stores what this node needs, has the voters keep a copy before a
 * role is enabled, and deletes what no role needs any more.
 *
 * A voter stores every needed archive, so a later member finds it without the node that packed it. Other members store
 * those of the roles that they may run, and can take over a role at once.
 *
 * An archive that no role needs yet is kept only for a caller who may enable roles, and only while the disk has room.
 */
import { statfsSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { formatSize, HivemindError, LIMITS, type NodeId } from '@hivemind/base'
import {
  archivesOf,
  checkVoterOnly,
  neededArchives,
  processesOf,
  type Role,
  type RoleSource,
  runsOn
} from '@hivemind/control'
import { isAdminToken } from '../../calls/callers.ts'
import { codeError } from '../../calls/role-errors.ts'
import type { CallsNamed, Handlers } from '../../calls/table.ts'
import { lacksLogSpace } from '../../os/log-space.ts'
import { CODE_DIRECTORY } from '../../processes/account.ts'
import { ArchiveStore, type StoredArchive } from './archive-store.ts'
import { type CodeServices, CodeTransfer, type Copy, type Reserve, shortHash } from './code-transfer.ts'

/** The copies of an archive that the voters have. */
export interface CodeCopies {
  readonly bytes: number
  readonly copies: readonly Copy[]
  readonly enough: boolean
}

/** What this node stores: one archive, and all of them. */
export interface CodeUsage {
  readonly bytes: number
  readonly storedBytes: number
}

/** An archive that no role needs may belong to a command that is not finished, or to a process that still runs. */
const UNNEEDED_MS = 3_600_000
const CHECK_MS = 60_000
const RETRY_MS = 5_000
/** A smaller archive counts as this size, which limits the number of files. */
const COUNTED_BYTES_MIN = 256 * 1024

export class RoleCode {
  readonly #node: CodeServices
  readonly #store: ArchiveStore
  readonly #transfer: CodeTransfer
  readonly #stopping = new AbortController()
  /** Copies that voters have or are fetching, by archive. */
  readonly #copies = new Map<string, Map<NodeId, { readonly copy: Copy; readonly done: Promise<void> }>>()
  readonly #unneededSince = new Map<string, number>()
  #missing: readonly string[] = []
  #needed = ''
  #checkAt = 0

  constructor(node: CodeServices) {
    this.#node = node
    this.#store = new ArchiveStore(join(node.dataDirectory, CODE_DIRECTORY))
    this.#transfer = new CodeTransfer(node, this.#store, this.#stopping.signal)
  }

  stop(): void {
    this.#stopping.abort()
  }

  readonly handlers: Handlers<CallsNamed<'role-code-'>> = {
    'role-code-read': input => this.#transfer.send(input),
    'role-code-keep': (input, from) => this.#transfer.keep(input, from, this.#reserveFor(from, input.token))
  }

  /** @throws {HivemindError} HIVE_WRITE_DENIED unless the member or its token may enable roles */
  #reserveFor(member: NodeId, token = ''): Reserve {
    const control = this.#node.control()
    const denied = checkVoterOnly(control, member, 'have the voters keep the code of a role')
    if (denied !== null && !isAdminToken(control, member, token, this.#node.now())) throw new HivemindError(denied)
    return this.#reserve
  }

  usage(sha256: string): CodeUsage {
    return { bytes: this.#store.bytesOf(sha256), storedBytes: sumOf(this.#store.list()) }
  }

  /**
   * Store a part of an archive that a client sends.
   *
   * @param from - where the part begins; it is ignored unless it follows what has been received
   * @returns how many bytes are here
   * @throws {HivemindError} HIVE_ROLE_CODE: the archive is too large, or damaged
   */
  async receive(sha256: string, bytes: number, from: number, part: Uint8Array): Promise<number> {
    if (this.#store.bytesOf(sha256) === 0) this.#reserve(sha256, bytes)
    const received = this.#store.append(sha256, from, part)
    if (received < bytes || (await this.#store.complete(sha256))) return received
    throw codeError(`the archive ${shortHash(sha256)} arrived damaged, and was deleted`)
  }

  /**
   * Have the voters keep a copy, and wait until a majority has one, or for `timeoutMs`. The client may have sent the
   * archive to another node, which passed on its command: then it is fetched first.
   *
   * @param token - an admin's, if this node may not enable roles by itself
   */
  async share(sha256: string, timeoutMs: number, token?: string): Promise<CodeCopies> {
    if (this.#store.bytesOf(sha256) === 0)
      await Promise.race([
        this.#transfer.fetch(sha256, this.#reserve).catch(() => {}),
        delay(timeoutMs, undefined, { ref: false })
      ])
    const bytes = this.#store.bytesOf(sha256)
    if (bytes === 0) throw codeError(`this node does not have the archive ${shortHash(sha256)}; send it first`)
    const { voters } = this.#node.control()
    const held = this.#copies.getOrInsertComputed(
      sha256,
      () => new Map<NodeId, { readonly copy: Copy; readonly done: Promise<void> }>()
    )
    for (const member of voters) {
      const before = held.get(member)
      if (before !== undefined && before.copy.problem === '') continue
      const copy: Copy = { member, received: member === this.#node.self.id ? bytes : 0, problem: '' }
      const done = member === this.#node.self.id ? Promise.resolve() : this.#transfer.sendTo(copy, sha256, token)
      held.set(member, { copy, done })
    }
    const copies = voters.flatMap(member => held.get(member)?.copy ?? [])
    const hasMajority = (): boolean => copies.filter(({ received }) => received === bytes).length * 2 > voters.length
    const settled = new Promise<void>(resolve => {
      let open = held.size
      for (const { done } of held.values())
        void done.then(() => {
          if (--open === 0 || hasMajority()) resolve()
        })
    })
    await Promise.race([settled, delay(timeoutMs, undefined, { ref: false })])
    if (hasMajority()) this.#copies.delete(sha256) // A voter may lose its copy later, so the next command asks again.
    return { bytes, copies, enough: hasMajority() }
  }

  /** The directory with the code of an archive, which is fetched first if necessary. @throws {HivemindError} */
  async locate({ at }: Pick<RoleSource, 'at'>): Promise<string> {
    await this.#transfer.fetch(at, this.#reserve)
    const path = await this.#store.unpacked(at).catch((error: Error) => {
      throw codeError(`the archive ${shortHash(at)} cannot be unpacked: ${error.message}`)
    })
    if (path !== null) return path
    this.#node.log.warn({ archive: at }, 'an archive with the code of a role was damaged, and is fetched again')
    await this.#transfer.fetch(at, this.#reserve)
    return (await this.#store.unpacked(at)) ?? this.#store.codeOf(at)
  }

  /** The folder with the stripped TypeScript files of an archive that `locate` has unpacked, if it has any. */
  locateStripped({ at }: Pick<RoleSource, 'at'>): string | undefined {
    return this.#store.strippedCodeOf(at)
  }

  /** Fetch what is missing, and delete what has not been needed for a while. */
  reconcile(): void {
    const {
      self: { id: self },
      control
    } = this.#node
    const state = control()
    const isNeeded = (role: Role): boolean => state.voters.includes(self) || runsOn(state, role, self)
    const needed = [...state.roles.values()].filter(isNeeded).flatMap(archivesOf)
    const key = needed.join()
    const now = performance.now()
    if (key === this.#needed && now < this.#checkAt) return
    this.#needed = key
    this.#missing = [...new Set(needed)].filter(sha256 => this.#store.bytesOf(sha256) === 0)
    this.#checkAt = now + (this.#missing.length === 0 ? CHECK_MS : RETRY_MS)
    for (const sha256 of this.#missing) void this.#fetch(sha256)
    this.#deleteUnneeded(now)
  }

  async #fetch(sha256: string): Promise<void> {
    const { log } = this.#node
    try {
      await this.#transfer.fetch(sha256, this.#reserve)
      log.info({ archive: sha256 }, 'fetched the code of a role')
    } catch (error) {
      if (!this.#stopping.signal.aborted) log.warn({ archive: sha256 }, (error as Error).message)
    }
  }

  #deleteUnneeded(now: number): void {
    const unneeded = this.#unneeded()
    for (const sha256 of this.#unneededSince.keys()) if (!unneeded.includes(sha256)) this.#unneededSince.delete(sha256)
    for (const sha256 of unneeded) {
      const since = this.#unneededSince.getOrInsert(sha256, now)
      if (now - since < UNNEEDED_MS) continue
      this.#store.remove(sha256)
      this.#node.log.info({ archive: sha256 }, 'deleted the code of a role, since nothing needs it any more')
    }
  }

  /** Archives that neither a role nor a process of this node needs. */
  #unneeded(): readonly string[] {
    const control = this.#node.control()
    const stored = this.#store.list().map(({ sha256 }) => sha256)
    if (stored.length === 0) return []
    const needed = neededArchives(control)
    const commands = JSON.stringify(processesOf(control, this.#node.self.id).map(({ definition }) => definition))
    return stored.filter(sha256 => !needed.has(sha256) && !commands.includes(sha256))
  }

  /**
   * Make room for an archive: the longest unneeded ones go first. A role must not fail for lack of code that the log
   * names, so such an archive is always admitted.
   *
   * @param factor - as for `lacksLogSpace`
   * @throws {HivemindError} HIVE_ROLE_CODE
   */
  readonly #reserve = (sha256: string, bytes: number): void => {
    if (bytes < 1 || bytes > LIMITS.codeArchiveBytesMax)
      throw codeError(`the archive has ${bytes} bytes, expected 1 to ${LIMITS.codeArchiveBytesMax}`)
    if (neededArchives(this.#node.control()).has(sha256)) return
    this.#unneededSince.delete(sha256) // A slow transfer must not expire.
    const since = (one: string): number => this.#unneededSince.get(one) ?? Infinity
    for (;;) {
      const shortage = this.#shortage({ sha256, bytes })
      if (shortage === null) return
      const [oldest] = this.#unneeded()
        .filter(one => one !== sha256)
        .sort((one, other) => since(one) - since(other))
      if (oldest === undefined) throw codeError(`there is no room for the archive ${shortHash(sha256)}: ${shortage}`)
      this.#store.remove(oldest)
    }
  }

  /** Why an archive does not fit beside the others; null if it does. */
  #shortage(archive: StoredArchive): string | null {
    const { self, dataDirectory } = this.#node
    const others = this.#store.list().filter(({ sha256 }) => sha256 !== archive.sha256)
    const counted = [...others, archive].map(({ bytes }) => ({ bytes: Math.max(bytes, COUNTED_BYTES_MIN) }))
    if (sumOf(counted) > LIMITS.codeStoredBytesMax)
      return (
        `this node stores ${sumOf(others)} bytes of role code, and the limit is ${LIMITS.codeStoredBytesMax}; ` +
        'disable other roles first'
      )
    const missing = Math.max(0, archive.bytes - this.#store.received(archive.sha256))
    return lacksLogSpace(statfsSync(dataDirectory), missing)
      ? `${formatSize(missing)} more would leave too little space for the log on the disk of ${self.name}; free ` +
          'some space there'
      : null
  }
}

const sumOf = (archives: ReadonlyArray<{ readonly bytes: number }>): number =>
  archives.reduce((sum, { bytes }) => sum + bytes, 0)
