/** The checks of a data directory and its process, for `doctor` and `debug bundle`. They need no running agent. */
import { accessSync, constants, existsSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { reserveOf, SPACE_MIN_BYTES, sharedProblem } from '@hivemind/api/health'
import { formatSize, HivemindError, shellWord } from '@hivemind/base'
import { type Check, type CheckRow, check } from '@hivemind/command/health'
import { lastError, readSettings, runningPid } from '@hivemind/command/local-agent'

/** Scripts rely on `doctor` failing below this, whatever the size of the disk. */
const FREE_DISK_MIN = 512 * 1024 * 1024

/** Check the data directory and the agent process. */
export function localChecks (dataDir: string): Check[] {
  if (!existsSync(dataDir))
    return [
      check('local', [
        'directory',
        'failing',
        `${dataDir} does not exist`,
        'Use the correct --data-dir, or create a cluster with: hivemind init.'
      ])
    ]
  return [
    directoryCheck(dataDir),
    settingsCheck(dataDir),
    identityCheck(dataDir),
    diskCheck(dataDir),
    processCheck(dataDir),
    socketCheck(dataDir),
    lastErrorCheck(dataDir)
  ]
    .flat()
    .map(row => check('local', row))
}

function directoryCheck (dataDir: string): CheckRow[] {
  const mode = statSync(dataDir).mode & 0o777
  try {
    accessSync(dataDir, constants.R_OK | constants.W_OK | constants.X_OK)
  } catch {
    return [
      [
        'directory',
        'failing',
        `the current user cannot read and write ${dataDir}`,
        'Run doctor as the user of the agent, or correct the owner of the directory.'
      ]
    ]
  }
  return [
    [
      'directory',
      (mode & 0o002) === 0 ? 'ok' : 'failing',
      `${dataDir}, mode ${mode.toString(8)}`,
      `Every user can change it. Run: chmod 700 ${shellWord(dataDir)}`
    ]
  ]
}

function settingsCheck (dataDir: string): CheckRow[] {
  try {
    const { name, listen = ['port 7400 of the default address'], advertise } = readSettings(dataDir)
    const advertised = advertise === undefined ? '' : `, advertises ${advertise.join(', ')}`
    return [['settings', 'ok', `agent ${name}, listens on ${listen.join(', ')}${advertised}`]]
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return [['settings', 'failing', error.message, error.hint]]
  }
}

function identityCheck (dataDir: string): CheckRow[] {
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

function diskCheck (dataDir: string): CheckRow[] {
  const { bavail, blocks, bsize } = statfsSync(dataDir)
  return [diskRow(bavail * bsize, blocks * bsize)]
}

export function diskRow (freeBytes: number, totalBytes: number): CheckRow {
  const [node, found] = ['this node', `${formatSize(freeBytes)} free`]
  if (freeBytes < SPACE_MIN_BYTES)
    return ['disk', 'failing', found, sharedProblem('disk-full', 'node', { node, shortage: found }).steps]
  const { steps } = sharedProblem('running-out', 'node', { node, low: [{ kind: 'space', name: 'space' }] })
  if (freeBytes < FREE_DISK_MIN) return ['disk', 'failing', `${found}, less than ${formatSize(FREE_DISK_MIN)}`, steps]
  return ['disk', freeBytes < reserveOf('space', totalBytes) ? 'warning' : 'ok', found, steps]
}

function processCheck (dataDir: string): CheckRow[] {
  const pid = runningPid(dataDir)
  return [
    [
      'process',
      pid === null ? 'failing' : 'ok',
      pid === null ? 'the agent is not running' : `pid ${pid}`,
      `Start it with: hivemind agent start --data-dir ${shellWord(dataDir)}`
    ]
  ]
}

function socketCheck (dataDir: string): CheckRow[] {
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

function lastErrorCheck (dataDir: string): CheckRow[] {
  const error = lastError(dataDir)
  return error === null ? [] : [['last end', 'failing', `${error.code}: ${error.message}`, error.hint]]
}
