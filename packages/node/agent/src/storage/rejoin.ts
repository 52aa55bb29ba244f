/**
 * The files of a node whose log cannot be trusted. `quarantine.json` says why a voter must not take part in Raft
 * (kernel/src/membership/quarantine.ts). It lasts until the state is archived, or `hivemind recover apply` runs.
 *
 * To rejoin, the node moves its state to `archive/`, which the agent never deletes, and notes in `rejoin.json` which
 * peers to join through. Identity, boot number and settings remain: it is the same member, and needs no token.
 */

import { existsSync, mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { HivemindError, LIMITS, type NodeId, nodeId } from '@hivemind/base'
import type { QuarantineReason } from '@hivemind/kernel'
import { removeDurably, renameDurably } from '@hivemind/system'
import { errorOf } from '../errors.ts'
import type { DataDirectory } from './data-directory.ts'

const QUARANTINE_FILE = 'quarantine.json'

/** @throws {HivemindError} HIVE_AGENT_DISK */
export function writeQuarantine(directory: DataDirectory, { code, message }: QuarantineReason): void {
  directory.writeFile(QUARANTINE_FILE, `${JSON.stringify({ code, message })}\n`)
}

export const clearQuarantine = (directory: DataDirectory): void => removeDurably(directory.file(QUARANTINE_FILE))

/** @returns null without a mark; an unreadable one counts */
export function readQuarantine(directory: DataDirectory): QuarantineReason | null {
  const path = directory.file(QUARANTINE_FILE)
  if (!existsSync(path)) return null
  try {
    const { code, message } = Object(JSON.parse(readFileSync(path, 'utf8'))) as Partial<QuarantineReason>
    if (typeof code === 'string' && typeof message === 'string') return { code, message }
  } catch {
    /* The mark counts anyway. */
  }
  return { code: '', message: `the reason in ${path} cannot be read` }
}

const REJOIN_FILE = 'rejoin.json'
/** Limit for a valid file. */
const PEERS_MAX = 64
/** Files and directories that contain the state of the cluster. */
const STATE = [
  'wal',
  'db',
  'member.json',
  'peers.json',
  'failures.json',
  'nat.json',
  'repair.json',
  QUARANTINE_FILE
] as const

export interface Rejoin {
  /** Addresses (`host:port`) of members to join through. */
  readonly peers: readonly string[]
  /** Nodes that sent a wrong history, and must not be used as source. */
  readonly avoid: readonly NodeId[]
  /** Directory of the archived state, relative to the data directory. */
  readonly archive: string
  /** Whether the archive is complete. Otherwise the next start completes it first. */
  readonly moved: boolean
}

/**
 * Archive the state of a closed agent, and save which peers to join through. After a crash the next start continues.
 *
 * @throws {HivemindError} HIVE_AGENT_DISK
 */
export function archiveState(
  directory: DataDirectory,
  peers: readonly string[],
  avoid: readonly NodeId[] = [],
  now = new Date()
): Rejoin {
  const archive = join('archive', now.toISOString().replace(/[^0-9TZ]/g, ''))
  directory.writeFile(REJOIN_FILE, `${JSON.stringify({ peers, avoid, archive, moved: false })}\n`)
  return finishArchiving(directory) ?? { peers, avoid, archive, moved: true }
}

/**
 * Complete an interrupted archive. @returns null when the node does not have to rejoin
 *
 * @throws {HivemindError} HIVE_AGENT_DISK
 */
export function finishArchiving(directory: DataDirectory): Rejoin | null {
  const rejoin = readRejoin(directory)
  if (rejoin === null || rejoin.moved) return rejoin
  try {
    const to = directory.file(rejoin.archive)
    mkdirSync(to, { recursive: true, mode: 0o700 })
    for (const name of STATE) if (existsSync(directory.file(name))) renameDurably(directory.file(name), join(to, name))
  } catch (cause) {
    const { message } = cause as Error
    const error = errorOf('HIVE_AGENT_DISK', `the state cannot be moved to ${rejoin.archive}: ${message}`)
    throw new HivemindError(error, { cause })
  }
  const done = { ...rejoin, moved: true }
  directory.writeFile(REJOIN_FILE, `${JSON.stringify(done)}\n`)
  return done
}

/** @throws {HivemindError} HIVE_AGENT_SETTINGS when the file is invalid: the node must not create a cluster instead */
export function readRejoin(directory: DataDirectory): Rejoin | null {
  const path = directory.file(REJOIN_FILE)
  if (!existsSync(path)) return null
  const { peers, avoid = [], archive, moved } = parseFields(readFileSync(path, 'utf8'))
  const isPlace = typeof archive === 'string' && /^archive\/[0-9TZ]{8,32}$/.test(archive)
  if (isTextList(peers) && peers.length > 0 && isTextList(avoid) && isPlace && typeof moved === 'boolean')
    return { peers, avoid: avoid.map(nodeId), archive, moved }
  throw new HivemindError(errorOf('HIVE_AGENT_SETTINGS', `${path} is invalid, so it is unknown which cluster to join`))
}

const isTextList = (value: unknown): value is readonly string[] =>
  Array.isArray(value) &&
  value.length <= PEERS_MAX &&
  value.every(word => typeof word === 'string' && word.length <= LIMITS.addressBytesMax)

/** Invalid JSON counts as an object without fields. */
function parseFields(text: string): Readonly<Partial<Record<keyof Rejoin, unknown>>> {
  try {
    return Object(JSON.parse(text)) as Readonly<Partial<Record<keyof Rejoin, unknown>>>
  } catch {
    return {}
  }
}
