/**
 * The small files of the data directory, each of which is replaced atomically. They are `identity.key`, `agent.pid`,
 * `boots`, `member.json`, `peers.json`, `repair.json`, `last-error.json` and the join token.
 *
 * `peers.json` names peers to contact when the log is too damaged to name any. It may be damaged as well, so it is
 * validated when it is read.
 */
import { randomInt } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import {
  clusterId,
  decodeText,
  type ErrorDetails,
  HivemindError,
  LIMITS,
  nodeId,
  index as toIndex,
  term as toTerm
} from '@hivemind/base'
import type { KnownPeer, KnownPeers, Peer } from '@hivemind/kernel'
import { createIdentity, type Identity, identityFromBytes, isNodeId } from '@hivemind/net'
import type { Repair } from '@hivemind/raft'
import { readIfAny, removeDurably, replaceFile, replaceFileSync } from '@hivemind/system'
import { errorOf, isTransient } from '../errors.ts'
import { closeToOthers } from './permissions.ts'

/** Boot numbers per process start. A million starts fit below the largest incarnation (swim/incarnation.ts). */
const BOOT_STEP = 4_096
/**
 * Delay before changed peers are saved. Saving syncs the disk, and peers change on all nodes at once, so a node with
 * enough saved peers adds a random delay.
 */
const SAVE_DELAY_MS = 500
const SAVE_JITTER_MS = 10_000
const ENOUGH_PEERS = 3

export class DataDirectory {
  readonly path: string
  #peerCache = ''
  /** Number of peers in the file. */
  #savedPeers = 0
  #saveTimer: NodeJS.Timeout | null = null

  /** @throws {HivemindError} HIVE_AGENT_SETTINGS when it cannot be created; HIVE_AGENT_DISK when that may pass */
  constructor(path: string) {
    this.path = path
    try {
      mkdirSync(path, { recursive: true, mode: 0o700 })
    } catch (cause) {
      const { message } = cause as Error
      const code = isTransient(cause) ? 'HIVE_AGENT_DISK' : 'HIVE_AGENT_SETTINGS'
      const error = errorOf(code, `${path} cannot be used as data directory: ${message}`)
      throw new HivemindError(error, { cause })
    }
  }

  file(name: string): string {
    return join(this.path, name)
  }

  /**
   * The identity key, which the first start creates. The caller must have the lock of the database.
   *
   * @throws {HivemindError} HIVE_AGENT_KEY_OPEN when group or others can read it
   * @throws {HivemindError} HIVE_AGENT_AMNESIA when the key of a member is lost
   */
  async identity(): Promise<Identity> {
    const path = this.file('identity.key')
    if (!existsSync(path)) {
      if (this.wasMember())
        throw new HivemindError(errorOf('HIVE_AGENT_AMNESIA', `${this.path} belongs to a member, but has no key`))
      const made = await createIdentity()
      this.#write('identity.key', made.privateKeyBytes)
      return made
    }
    const mode = statSync(path).mode & 0o777
    if ((mode & 0o077) !== 0)
      throw new HivemindError(errorOf('HIVE_AGENT_KEY_OPEN', `${path} has mode 0${mode.toString(8)}, expected 0600`))
    return identityFromBytes(readFileSync(path))
  }

  /** Whether the node has been a member. An empty log then means data loss, not a new node. */
  wasMember(): boolean {
    return existsSync(this.file('member.json'))
  }

  becomeMember(cluster: string, id: string): void {
    if (this.wasMember()) return
    this.#write('member.json', `${JSON.stringify({ cluster, id })}\n`)
    for (const name of ['join-token', 'rejoin.json']) removeDurably(this.file(name))
  }

  readToken(name: string): string | null {
    const path = this.file(name)
    return name === '' || !existsSync(path) ? null : decodeText(readFileSync(path)).trim()
  }

  /** The repair mark of a log that was restarted (see startup-recovery.ts); null without one. */
  readRepair(): Repair | null {
    const path = this.file('repair.json')
    if (!existsSync(path)) return null
    const { index, term } = readJson(path)
    const isValid = Number.isSafeInteger(index) && Number.isSafeInteger(term)
    if (!isValid) throw new HivemindError(errorOf('HIVE_AGENT_AMNESIA', `the repair mark in ${path} cannot be read`))
    return { index: toIndex(index as number), term: toTerm(term as number) }
  }

  /** Write the mark before the old log is deleted; null removes it. */
  writeRepair(repair: Repair | null): void {
    if (repair === null) removeDurably(this.file('repair.json'))
    else this.#write('repair.json', `${JSON.stringify(repair)}\n`)
  }

  /** Peers that were saved last; null without a readable file. */
  readPeers(): KnownPeers | null {
    const path = this.file('peers.json')
    return existsSync(path) ? decodePeerCache(readFileSync(path, 'utf8')) : null
  }

  /** Save the peers after a short delay. When the disk does not accept them, the previous file remains. */
  savePeers(cluster: string, peers: readonly Peer[]): void {
    const text = encodePeerCache(cluster, peers)
    if (text === this.#peerCache) return
    this.#peerCache = text
    const jitterMs = this.#savedPeers < ENOUGH_PEERS ? 0 : SAVE_JITTER_MS * Math.random()
    this.#saveTimer ??= setTimeout(() => void this.#writePeers(), SAVE_DELAY_MS + jitterMs).unref()
    if (!existsSync(this.file('peers.json'))) this.flushPeers() // Without any peers a damaged log cannot be repaired.
  }

  /** Save at once what the timer would save later. */
  flushPeers(): void {
    if (this.#takePeers()) this.#tryWrite('peers.json', this.#peerCache)
  }

  /** @returns whether there are unsaved peers, which the caller must write */
  #takePeers(): boolean {
    if (this.#saveTimer === null) return false
    clearTimeout(this.#saveTimer)
    this.#saveTimer = null
    this.#savedPeers = decodePeerCache(this.#peerCache)?.peers.length ?? 0
    return true
  }

  /** Without blocking the event loop, since a running agent must act while its disk hangs. */
  async #writePeers(): Promise<void> {
    if (!this.#takePeers()) return
    const path = this.file('peers.json')
    // The previous file remains after an error. `flushPeers` may write at the same time.
    await replaceFile(path, this.#peerCache, { temporary: `${path}.saving` }).catch(() => {})
  }

  /**
   * Boot number of this process start, larger than all earlier ones. It is durable before the node sends anything. The
   * low digits are random, so that two copies of a directory get different numbers. When the file cannot be read, the
   * clock gives a larger number.
   */
  nextBoot(): number {
    const path = this.file('boots')
    const before = existsSync(path) ? Number(readFileSync(path, 'utf8')) : 0
    const known = Number.isSafeInteger(before) && before >= 0 ? before : Math.floor(Date.now() / 1_000)
    const boot = (Math.floor(known / BOOT_STEP) + 1) * BOOT_STEP + randomInt(BOOT_STEP)
    this.#write('boots', `${boot}\n`)
    return boot
  }

  /** Another agent with this identity has this boot number. The next start here will have a larger one. */
  skipBoots(boot: number): void {
    this.#tryWrite('boots', `${boot}\n`)
  }

  /** Call this with the lock of the database, when a pid in the directory is stale. */
  markStarted(): void {
    closeToOthers(this.path)
    rmSync(this.file('last-error.json'), { force: true })
    this.writePid()
  }

  /** Written without a sync, because no process survives a power failure. */
  writePid(): void {
    this.#write('agent.pid', `${process.pid}\n`, false)
  }

  /** For a process that ends without the lock of the database. A pid of another process is left as it is. */
  removeOwnPid(): void {
    if (Number(readIfAny(this.file('agent.pid'))) === process.pid) rmSync(this.file('agent.pid'), { force: true })
  }

  markStopped(): void {
    this.flushPeers()
    rmSync(this.file('agent.pid'), { force: true })
  }

  /** Save the reason why the agent stops, for the command that started it. The standard error has it too. */
  writeLastError(error: ErrorDetails): void {
    this.#tryWrite('last-error.json', `${JSON.stringify(error)}\n`, false) // A sync may hang, and delay the end.
  }

  /** Write a file of another part of the agent, atomically and durably. @throws {HivemindError} HIVE_AGENT_DISK */
  writeFile(name: string, content: string): void {
    this.#write(name, content)
  }

  #tryWrite(name: string, content: string, durable = true): void {
    try {
      this.#write(name, content, durable)
    } catch (error) {
      if (!(error instanceof HivemindError)) throw error
    }
  }

  /**
   * Replace a file atomically.
   *
   * @param durable - false for a file that is useless after a power failure
   * @throws {HivemindError} HIVE_AGENT_DISK: the file has either the old or the new content
   */
  #write(name: string, content: string | Uint8Array, durable = true): void {
    const path = this.file(name)
    try {
      replaceFileSync(path, content, { durable })
    } catch (cause) {
      const { message } = cause as Error
      throw new HivemindError(errorOf('HIVE_AGENT_DISK', `${path} cannot be written: ${message}`), { cause })
    }
  }
}

/** Invalid JSON counts as an object without fields. */
function readJson(path: string): Readonly<Record<'index' | 'term', unknown>> {
  try {
    return Object(JSON.parse(readFileSync(path, 'utf8'))) as Readonly<Record<'index' | 'term', unknown>>
  } catch {
    return { index: null, term: null }
  }
}

/** Enough to find the cluster. With more, the file would change often in a large cluster. */
const PEERS_MAX = 16
const TEXT_BYTES_MAX = 64 * 1024

/** Keeps peers with permanent connections, voters before others, sorted by id so that the text seldom changes. */
export function encodePeerCache(cluster: string, peers: readonly Peer[]): string {
  const byId = peers.filter(({ keep }) => keep).sort((one, other) => (one.id < other.id ? -1 : 1))
  const isVoter = ({ votes }: Peer): boolean => votes === true
  const saved = [...byId.filter(isVoter), ...byId.filter(peer => !isVoter(peer))]
    .slice(0, PEERS_MAX)
    .map(({ id, name, addresses, votes = false }) => ({ id, name, addresses, votes }))
  return `${JSON.stringify({ cluster, peers: saved })}\n`
}

/** @returns null for an invalid text, which counts as a missing file */
export function decodePeerCache(text: string): KnownPeers | null {
  if (text.length > TEXT_BYTES_MAX) return null
  try {
    const { cluster, peers } = Object(JSON.parse(text)) as { readonly cluster?: unknown; readonly peers?: unknown }
    if (typeof cluster !== 'string' || !Array.isArray(peers) || peers.length > PEERS_MAX) return null
    const read = peers.map(peerOf)
    return read.includes(null) ? null : { cluster: clusterId(cluster), peers: read.filter(peer => peer !== null) }
  } catch {
    return null
  }
}

function peerOf(value: unknown): KnownPeers['peers'][number] | null {
  const { id, name, addresses, votes } = Object(value) as Readonly<Record<keyof KnownPeer, unknown>>
  if (typeof id !== 'string' || !isNodeId(id) || !isText(name, LIMITS.nameBytesMax)) return null
  if (!Array.isArray(addresses) || addresses.length > LIMITS.addressesMax) return null
  const areValid = addresses.every(address => isText(address, LIMITS.addressBytesMax))
  return areValid ? { id: nodeId(id), name, addresses, ...(typeof votes === 'boolean' && { votes }) } : null
}

const isText = (value: unknown, bytesMax: number): value is string =>
  typeof value === 'string' && Buffer.byteLength(value) <= bytesMax
