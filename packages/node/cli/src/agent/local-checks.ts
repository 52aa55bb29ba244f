/** The checks of a data directory and its process, for `doctor` and `debug bundle`. They need no running agent. */
import { existsSync, statfsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { reserveOf, SPACE_MIN_BYTES, sharedProblem } from '@hivemind/api/health'
import { formatSize, HivemindError, shellWord } from '@hivemind/base'
import { type Check, type CheckRow, check } from '@hivemind/command/health'
import { readSettings, runningPid } from '@hivemind/command/local-agent'
import { expectWritable, type ProgramError, run } from '@hivemind/system'
import { lastEnd, startAdvice } from './last-end.ts'

/** Scripts rely on `doctor` failing below this, whatever the size of the disk. */
const FREE_DISK_MIN = 512 * 1024 * 1024
const DISK_ANSWER_MS = 5_000

/** Check the data directory and the agent process. If the agent is down or waits, the first check says why. */
export async function localChecks(dataDir: string): Promise<Check[]> {
  const fault = await expectWritable(dataDir, 'boots').then(
    () => null,
    (error: NodeJS.ErrnoException) => error
  )
  const unusable = fault === null ? [] : [unusableRow(dataDir, fault)]
  if (!existsSync(dataDir)) return unusable.map(row => check('local', row))
  const pid = runningPid(dataDir)
  const end = await lastEnd(dataDir, pid !== null)
  const ended: CheckRow[] = end === null ? [] : [['last end', 'failing', end.found, end.remedy]]
  const settings = settingsCheck(dataDir)
  const identity = identityCheck(dataDir)
  const disk = diskCheck(dataDir)
  const ofDisk = (await hangs(dataDir)) ? hangingRow(dataDir) : disk.row
  const running = processRow(dataDir, pid)
  const rows = [
    ...(fault === null ? [directoryRow(dataDir)] : unusable),
    ...settings,
    ...identity,
    ofDisk,
    running,
    ...socketCheck(dataDir),
    ...ended
  ]
  // What keeps the agent from starting now comes before what has ended it.
  const causes = [...unusable, ...(disk.isFull ? [ofDisk] : []), ...settings, ...identity, ...ended, running]
  const cause = pid === null || end !== null ? causes.filter(([, verdict]) => verdict === 'failing') : []
  return [...new Set([...cause, ...rows])].map(row => check('local', row))
}

function unusableRow(dataDir: string, { code, message }: NodeJS.ErrnoException): CheckRow {
  const row = (found: string, remedy: string): CheckRow => ['directory', 'failing', found, remedy]
  const repair =
    'Look for disk errors in dmesg. Repair the file system, or replace the node. Once the file system is writable ' +
    `again: ${startAdvice(dataDir)}`
  switch (code) {
    case 'ENOENT':
      return row(
        `${dataDir} does not exist`,
        'Mount its disk, use the correct --data-dir, or create a cluster with: hivemind init.'
      )
    case 'EACCES':
    case 'EPERM':
      return row(
        `the current user cannot read and write ${dataDir}`,
        "Run doctor as the agent's user, or correct the owner of the directory."
      )
    case 'EROFS':
      return row(`the file system of ${dataDir} is read-only (EROFS)`, repair)
    case 'EIO':
      return row(`the disk of ${dataDir} fails (EIO)`, repair)
    default:
      return row(`${dataDir} cannot be used: ${message}`, 'Correct that, or use another --data-dir.')
  }
}

function directoryRow(dataDir: string): CheckRow {
  const mode = statSync(dataDir).mode & 0o777
  return [
    'directory',
    (mode & 0o002) === 0 ? 'ok' : 'failing',
    `${dataDir}, mode ${mode.toString(8)}`,
    `The directory is writable by all users. Run: chmod 700 ${shellWord(dataDir)}`
  ]
}

function settingsCheck(dataDir: string): CheckRow[] {
  try {
    const { name, listen = ['port 7400 of the default address'], advertise } = readSettings(dataDir)
    const advertised = advertise === undefined ? '' : `, advertises ${advertise.join(', ')}`
    return [['settings', 'ok', `agent ${name}, listens on ${listen.join(', ')}${advertised}`]]
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return [['settings', 'failing', error.message, error.hint]]
  }
}

function identityCheck(dataDir: string): CheckRow[] {
  const path = join(dataDir, 'identity.key')
  if (!existsSync(path))
    return [
      ['identity', 'warning', 'there is no identity key yet', 'The first start creates it: hivemind agent start.']
    ]
  const mode = statSync(path).mode & 0o777
  return [
    [
      'identity',
      (mode & 0o077) === 0 ? 'ok' : 'failing',
      `identity.key has mode ${mode.toString(8)}`,
      `Other users can read the key, so the agent refuses to start. Run: chmod 600 ${shellWord(path)}`
    ]
  ]
}

/**
 * Whether the disk of a directory hangs, or its file system is frozen. The directory gets the times that it has, and is
 * synced. No signal ends a process that waits for a disk, so a child of the shell does that, and is left behind.
 */
async function hangs(directory: string): Promise<boolean> {
  const script = 'exec </dev/null >/dev/null 2>&1; (touch -r "$1" "$1"; sync "$1") & wait'
  return await run('/bin/sh', ['-c', script, 'sh', resolve(directory)], { timeoutMs: DISK_ANSWER_MS }).then(
    () => false,
    (error: ProgramError) => error.code === 'ETIMEDOUT'
  )
}

const hangingRow = (dataDir: string): CheckRow => [
  'disk',
  'failing',
  `the disk of ${dataDir} has not finished a write in ${DISK_ANSWER_MS / 1_000} s`,
  'Look for disk errors in dmesg, and check whether the file system was frozen for a snapshot.'
]

function diskCheck(dataDir: string): { readonly row: CheckRow; readonly isFull: boolean } {
  const { bavail, blocks, bsize, files, ffree } = statfsSync(dataDir)
  // A file system without a fixed number of inodes reports none.
  if (files > 0 && ffree === 0) return { row: fullRow('the disk has no inodes left'), isFull: true }
  return { row: diskRow(bavail * bsize, blocks * bsize), isFull: bavail * bsize < SPACE_MIN_BYTES }
}

/** An agent that waits for space cannot write that down, so the command looks at the disk itself. */
export function diskShortage(dataDir: string): string | null {
  if (!existsSync(dataDir)) return null
  const {
    row: [, verdict, found],
    isFull
  } = diskCheck(dataDir)
  if (isFull) return `the disk of ${dataDir} is full`
  return verdict === 'failing' ? `the disk of ${dataDir} is nearly full (${found})` : null
}

const fullRow = (shortage: string): CheckRow => [
  'disk',
  'failing',
  shortage,
  sharedProblem('disk-full', 'node', { node: 'this node', shortage }).steps
]

export function diskRow(freeBytes: number, totalBytes: number): CheckRow {
  const node = 'this node'
  const found = `${formatSize(freeBytes)} free`
  if (freeBytes < SPACE_MIN_BYTES) return fullRow(`${found}: the disk is full`)
  const { steps } = sharedProblem('running-out', 'node', { node, low: [{ kind: 'space', name: 'space' }] })
  if (freeBytes < FREE_DISK_MIN) return ['disk', 'failing', `${found}, less than ${formatSize(FREE_DISK_MIN)}`, steps]
  return ['disk', freeBytes < reserveOf('space', totalBytes) ? 'warning' : 'ok', found, steps]
}

const processRow = (dataDir: string, pid: number | null): CheckRow =>
  pid === null
    ? ['process', 'failing', 'the agent is not running', `Start it with: ${startAdvice(dataDir)}`]
    : ['process', 'ok', `pid ${pid}`]

function socketCheck(dataDir: string): CheckRow[] {
  const path = join(dataDir, 'agent.sock')
  if (!existsSync(path)) return []
  const mode = statSync(path).mode & 0o777
  return [
    [
      'socket',
      (mode & 0o007) === 0 ? 'ok' : 'warning',
      `agent.sock has mode ${mode.toString(8)}`,
      `Every user of this machine can control the agent. Run: chmod 660 ${shellWord(path)}`
    ]
  ]
}
