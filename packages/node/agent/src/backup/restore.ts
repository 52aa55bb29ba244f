/**
 * Restores a backup or an exported state as a cluster with one voter, in a new epoch.
 *
 * The target is a new directory, an empty one, or one that `hivemind agent reset` has freed; it may be a mount point or
 * a symbolic link. The files are built in a temporary directory on the same file system and moved at the end, so a
 * failed restore changes nothing.
 */

import { hash } from 'node:crypto'
import { chmodSync, createReadStream, lstatSync, mkdirSync, readdirSync, rmSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import {
  decodeText,
  fingerprint,
  fingerprintText,
  HivemindError,
  type NodeId,
  parseJson,
  index as toIndex,
  term as toTerm,
  wallMs
} from '@hivemind/base'
import { type Control, type ControlSnapshot, importState, nextLineage } from '@hivemind/control'
import { type Db, openDb } from '@hivemind/db'
import { readAtMost, renameDurably } from '@hivemind/system'
import { type Base, type ChainedEntries, openWal, type Wal } from '@hivemind/wal'
import { encodeState } from '@hivemind/wire'
import { chooseAddresses } from '../addresses/node-addresses.ts'
import { errorOf } from '../errors.ts'
import { OutcomeRecord } from '../history/outcome-record.ts'
import { OutcomeStore } from '../history/outcome-store.ts'
import { CODE_DIRECTORY } from '../processes/account.ts'
import {
  accessRevocations,
  type ForcedEntry,
  forceConfiguration,
  tasksToCancel
} from '../recovery/forced-configuration.ts'
import { ArchiveStore } from '../roles/code/archive-store.ts'
import { type RestoredSecrets, restoreSecrets } from '../secrets/keyring.ts'
import { DataDirectory } from '../storage/data-directory.ts'
import { VERSION } from '../version.ts'
import { type BackupMeta, damaged } from './format.ts'
import { fitsHold, pauseWork, type RestoredWork, restoredWork } from './paused-work.ts'
import { checkBackup } from './verification.ts'

export interface RestoreChoices {
  readonly dataDir: string
  readonly name: string
  readonly listen?: readonly string[]
  readonly advertise?: readonly string[]
  readonly reason: string
  readonly actor: string
  /** Whether roles and scheduled jobs stay off until an operator starts them. */
  readonly paused?: boolean
  /** The recovery key of its secrets. Without it, they are unreadable. */
  readonly recoveryKey?: string
  /** Build everything, but leave the target as it is. */
  readonly dryRun?: boolean
}

export interface Restored {
  readonly id: NodeId
  readonly dataDir: string
  readonly cluster: { readonly id: string; readonly name: string }
  /** The last entry of the restored history, and the state after it. */
  readonly index: number
  readonly chain: string
  readonly stateHash: string
  readonly entries: number
  readonly lost: number
  readonly work: RestoredWork
  readonly paused: boolean
  readonly secrets: RestoredSecrets
  readonly written: ForcedEntry
}

/** The limits on members and sessions keep an exported state far below this. */
const EXPORT_BYTES_MAX = 512 * 1024 * 1024

/**
 * @throws {HivemindError} HIVE_BACKUP_TARGET, HIVE_BACKUP_FORMAT, HIVE_BACKUP_DAMAGED: the target is as it was
 */
export async function restoreBackup(
  file: string,
  choices: RestoreChoices,
  progress: (step: string) => void
): Promise<Restored> {
  if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true)
    throw new HivemindError(errorOf('HIVE_BACKUP_FORMAT', `${file} is not a file`))
  return await buildDirectory(choices, async (wal, db, code) => {
    const archives = new Set<string>()
    let meta: BackupMeta | null = null
    let held: { bytes: Buffer; control: Control } | null = null
    let outcomes = new OutcomeRecord()
    const { done } = await checkBackup(
      createReadStream(file),
      {
        meta: async found => {
          meta = found
          const { index, term, chain } = found.base
          const point = { index: toIndex(index), term: toTerm(term), chain: Buffer.from(chain, 'hex') }
          if (index > 0) await wal.startAt(point)
        },
        entries: chained => append(wal, chained),
        state: async (bytes, _snapshot, control) => {
          held = { bytes, control }
        },
        outcomes: record => {
          outcomes = record
        },
        code: (sha256, bytes) => {
          archives.add(sha256)
          code.append(sha256, code.received(sha256), bytes)
        }
      },
      progress
    )
    for (const sha256 of archives) await code.complete(sha256)
    const { chain, cluster } = meta as unknown as BackupMeta
    const { bytes, control } = held as unknown as { readonly bytes: Buffer; readonly control: Control }
    await new OutcomeStore({ db, wal }, outcomes, control.appliedIndex).save()
    await db.saveSnapshot({ index: control.appliedIndex, term: control.appliedTerm, bytes })
    return { control, chain, cluster, entries: done.entries }
  })
}

/** @throws {HivemindError} HIVE_BACKUP_TARGET, HIVE_BACKUP_DAMAGED: the target is as it was */
export async function restoreState(file: string, choices: RestoreChoices): Promise<Restored> {
  const { chain, state } = readExport(file)
  return await buildDirectory(choices, async (wal, db) => {
    const control = importState(state)
    if ('code' in control) throw damaged(control.message)
    if (control.cluster === null) throw damaged('its state belongs to no cluster')
    const base: Base = { index: control.appliedIndex, term: control.appliedTerm, chain: Buffer.from(chain, 'hex') }
    await wal.startAt(base)
    await db.saveSnapshot({ index: base.index, term: base.term, bytes: encodeState(state) })
    return { control, chain, cluster: control.cluster, entries: 0 }
  })
}

interface Built {
  readonly control: Control
  readonly chain: string
  readonly cluster: { readonly id: string; readonly name: string }
  readonly entries: number
}
type Build = (wal: Wal, db: Db, code: ArchiveStore) => Promise<Built>

/** Build a temporary directory, write the forced configuration, and move the files into place. */
async function buildDirectory(choices: RestoreChoices, build: Build): Promise<Restored> {
  const target = openRestoreTarget(choices.dataDir)
  try {
    const restored = await buildIn(new DataDirectory(target.temporary), target.path, choices, build)
    if (choices.dryRun !== true) target.finish()
    return restored
  } finally {
    target.discard()
  }
}

async function buildIn(
  directory: DataDirectory,
  target: string,
  { name, listen, advertise, reason, actor, recoveryKey, paused = false }: RestoreChoices,
  build: Build
): Promise<Restored> {
  const { id } = await directory.identity()
  const db = await openDb({ directory: directory.file('db') })
  const wal = await openWal({ directory: directory.file('wal'), identity: id, waitsForRoom: false })
  try {
    const { control, chain, cluster, entries } = await build(wal, db, codeIn(directory))
    const secrets = restoreSecrets(directory, control, recoveryKey)
    const lost = [...control.members.keys()].sort()
    const mark = fingerprint([chain, id]).low
    const at = wallMs(Date.now())
    const work = restoredWork(control, id)
    const isPaused = paused || !fitsHold(control, work, { reason, actor, at })
    const now = await pauseWork(wal, control, work, { paused: isPaused, reason, actor, at })
    const addresses = await chooseAddresses({ listen: listen ?? null, advertise: advertise ?? null }, [])
    const written = await forceConfiguration(wal, now, {
      how: 'restore',
      plan: hash('sha256', `restore ${chain} ${id}`, 'hex'),
      others: [],
      lost,
      survivor: { id, name, addresses: addresses.advertise, version: VERSION },
      lineage: nextLineage(control.lineage, mark),
      term: toTerm(control.appliedTerm + 1),
      revocations: accessRevocations(now), // The entry of a restore drops the join tokens itself.
      cancelledTasks: tasksToCancel(now),
      reason,
      actor,
      at
    })
    const settings = { name, listen, advertise, start: { type: 'init', cluster: cluster.name } }
    directory.writeFile(SETTINGS, `${JSON.stringify(settings, null, 2)}\n`)
    return {
      id,
      dataDir: target,
      cluster,
      index: control.appliedIndex,
      chain,
      stateHash: fingerprintText(control.hash),
      entries,
      lost: lost.length,
      work,
      paused: isPaused,
      secrets,
      written
    }
  } finally {
    await wal.close()
    await db.close()
  }
}

const codeIn = (directory: DataDirectory): ArchiveStore => new ArchiveStore(directory.file(CODE_DIRECTORY))

async function append(wal: Wal, chained: ChainedEntries): Promise<void> {
  const last = chained.entries.at(-1)
  if (last !== undefined) await wal.append({ hard: null, truncateFrom: null, ...chained, commit: last.index })
}

function readExport(file: string): { readonly chain: string; readonly state: ControlSnapshot } {
  let parsed: unknown
  try {
    parsed = parseJson(decodeText(readAtMost(file, EXPORT_BYTES_MAX)))
  } catch (cause) {
    throw wrongFormat(`${file} cannot be read as JSON: ${(cause as Error).message}`, cause)
  }
  const { kind, item } = Object(parsed) as { readonly kind?: unknown; readonly item?: unknown }
  const { chain, state } = Object(kind === 'State' ? item : parsed) as Partial<Record<'chain' | 'state', unknown>>
  if (typeof chain !== 'string' || !/^[0-9a-f]{64}$/.test(chain) || typeof state !== 'object' || state === null)
    throw wrongFormat(`${file} is not an exported state: its chain or its state is missing`)
  return { chain, state: state as ControlSnapshot }
}

const wrongFormat = (message: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_BACKUP_FORMAT', message), { cause })

/**
 * Files that an empty directory may contain: those of an ext4 root, of an agent in standby, and of a restore that was
 * killed.
 */
const IGNORED = /^(lost\+found|agent\.pid|agent\.log|compile-cache|\.restoring-\d+)$/
/**
 * Folders that `hivemind agent reset` keeps. They mark a former data directory, in which other files are allowed too.
 */
const KEPT: readonly string[] = ['archive', 'roles']
/** What a restore writes, and what shows that the directory still belongs to a member. */
const TAKEN: readonly string[] = ['agent.json', 'identity.key', 'member.json', 'wal', 'db', 'secrets.key', 'role-code']
/** Moved last: without it an agent does not start by itself. */
const SETTINGS = 'agent.json'

export interface RestoreTarget {
  readonly path: string
  readonly temporary: string
  /** Move the files from the temporary directory into place. */
  readonly finish: () => void
  /** Delete the temporary directory. */
  readonly discard: () => void
}

/** @throws {HivemindError} HIVE_BACKUP_TARGET: nothing changed */
export function openRestoreTarget(dataDir: string): RestoreTarget {
  const path = resolve(dataDir)
  const exists = isFreeDirectory(path)
  // A mount point cannot be replaced, and a new directory does not have its file system beside it.
  const temporary = exists ? join(path, `.restoring-${process.pid}`) : `${path}.restoring-${process.pid}`
  const discard = (): void => rmSync(temporary, { recursive: true, force: true })
  discard()
  try {
    if (!exists) mkdirSync(dirname(path), { recursive: true })
    mkdirSync(temporary, { mode: 0o700 })
  } catch (cause) {
    throw targetError(`cannot create files in ${exists ? path : dirname(path)}: ${(cause as Error).message}`, cause)
  }
  const finish = (): void => (exists ? moveFiles(temporary, path) : renameDurably(temporary, path))
  return { path, temporary, finish, discard }
}

/** @returns false if there is nothing at the path */
function isFreeDirectory(path: string): boolean {
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return false
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) throw targetError(`${path} is not a directory`)
  const names = readdirSync(path)
  const wasUsed = names.some(name => KEPT.includes(name))
  const found = names.find(name => (wasUsed ? TAKEN.includes(name) : !IGNORED.test(name)))
  if (found !== undefined) throw targetError(`${path} is not empty: it contains ${found}`)
  return true
}

function moveFiles(from: string, to: string): void {
  const names = readdirSync(from).sort((one, other) => Number(one === SETTINGS) - Number(other === SETTINGS))
  const moved: string[] = []
  try {
    chmodSync(to, 0o700)
    for (const name of names) {
      renameDurably(join(from, name), join(to, name))
      moved.push(name)
    }
  } catch (error) {
    for (const name of moved) rmSync(join(to, name), { recursive: true, force: true })
    throw error
  }
}

const targetError = (message: string, cause?: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_BACKUP_TARGET', message), { cause })
