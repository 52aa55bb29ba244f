/** Health checks of the local agent and of its cluster for `hivemind doctor`. */
import { accessSync, constants, existsSync, statfsSync, statSync } from 'node:fs'
import { join } from 'node:path'
import type { Meta, Status } from '@hivemind/api'
import { hasNoQuorum, type Reason, verdictOf } from '@hivemind/api/health'
import { formatSize, HivemindError } from '@hivemind/base'
import { check, type Check, type Row, type Verdict } from '@hivemind/command/health'
import { lastError, readSettings, runningPid } from '@hivemind/command/local-agent'
import { formatDuration } from '@hivemind/command/output'
import { VERSION } from '../../version.ts'
import { joinRemedy, quorumRemedy } from './remedies.ts'

const FREE_DISK_MIN = 512 * 1024 * 1024
const LOOP_DELAY_MAX_MS = 200
const LAG_MAX = 1_000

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

function directoryCheck (dataDir: string): Row[] {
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
      `Every user can change it. Run: chmod 700 ${dataDir}`
    ]
  ]
}

function settingsCheck (dataDir: string): Row[] {
  try {
    const { name, listen = ['port 7400 of the default address'], advertise } = readSettings(dataDir)
    const advertised = advertise === undefined ? '' : `, advertises ${advertise.join(', ')}`
    return [['settings', 'ok', `agent ${name}, listens on ${listen.join(', ')}${advertised}`]]
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return [['settings', 'failing', error.message, error.hint]]
  }
}

function identityCheck (dataDir: string): Row[] {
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
      `Other users can read the key, so the agent refuses to start. Run: chmod 600 ${path}`
    ]
  ]
}

function diskCheck (dataDir: string): Row[] {
  const { bavail, bsize } = statfsSync(dataDir)
  const free = bavail * bsize
  return [
    [
      'disk',
      free >= FREE_DISK_MIN ? 'ok' : 'failing',
      `${formatSize(free)} free`,
      `Free at least ${formatSize(FREE_DISK_MIN)}. An agent that cannot write its log stops.`
    ]
  ]
}

function processCheck (dataDir: string): Row[] {
  const pid = runningPid(dataDir)
  return [
    [
      'process',
      pid === null ? 'failing' : 'ok',
      pid === null ? 'the agent is not running' : `pid ${pid}`,
      `Start it with: hivemind agent start --data-dir ${dataDir}`
    ]
  ]
}

function socketCheck (dataDir: string): Row[] {
  const path = join(dataDir, 'agent.sock')
  if (!existsSync(path)) return []
  const mode = statSync(path).mode & 0o777
  return [
    [
      'socket',
      (mode & 0o007) === 0 ? 'ok' : 'warning',
      `agent.sock has mode ${mode.toString(8)}`,
      `Every user of this machine can control the agent. Run: chmod 660 ${path}`
    ]
  ]
}

function lastErrorCheck (dataDir: string): Row[] {
  const error = lastError(dataDir)
  return error === null ? [] : [['last end', 'failing', `${error.code}: ${error.message}`, error.hint]]
}

/** Check the status of an agent and its cluster. */
export function clusterChecks (status: Status, meta: Meta, now: number): Check[] {
  return [...quorumChecks(status, meta), ...memberChecks(status, meta), ...agentChecks(status, now)]
    .map(row => check('cluster', row))
}

/** Membership, leader and quorum. */
function quorumChecks (status: Status, meta: Meta): Row[] {
  const isJoining = status.phase === 'joining' && status.joining?.step !== 'refused'
  const isWaiting = status.phase === 'joining' ? 'warning' : 'failing'
  return [
    [
      'membership',
      status.phase === 'member' ? 'ok' : isJoining ? 'warning' : 'failing',
      `phase ${status.phase}`,
      isJoining
        ? joinRemedy(status)
        : 'It was refused or removed, or belongs to an old epoch. Run hivemind agent reset, and join again.'
    ],
    [
      'leader',
      status.leader === null ? isWaiting : 'ok',
      status.leader === null ? 'no leader' : `${status.leader.name}, term ${status.term}`,
      quorumRemedy(status)
    ],
    [
      'decisions',
      status.degraded ? 'failing' : 'ok',
      status.degraded ? status.degradedReason : `last contact with a leader ${formatDuration(meta.ageMs)} ago`,
      quorumRemedy(status)
    ]
  ]
}

/** Voters, nodes, roles and pending joins. */
function memberChecks (status: Status, meta: Meta): Row[] {
  const { reasons } = verdictOf(status, meta)
  const byRule = (name: Reason['rule']): Verdict => reasons.some(({ rule }) => rule === name) ? 'warning' : 'ok'
  const { quorum, members, unmet, joinsWaiting, addressErrors } = status
  const isComplete = quorum.voters > 0 && quorum.reachable === quorum.voters
  const rows: Row[] = [
    [
      'quorum',
      quorum.reachable < quorum.needed ? 'failing' : quorum.tolerates === 0 || !isComplete ? 'warning' : 'ok',
      `${quorum.reachable} of ${quorum.voters} voters, tolerates ${quorum.tolerates}`,
      isComplete ? 'Add voters until there are three or five: hivemind cp add NAME.' : quorumRemedy(status)
    ],
    [
      'voters',
      quorum.voters % 2 === 0 && quorum.voters > 0 && !hasNoQuorum(status) ? 'warning' : 'ok',
      `${quorum.voters}`,
      'An even number of voters tolerates no more failures than one voter less. Add or remove one.'
    ],
    [
      'members',
      byRule('unreachable'),
      members.unreachable > 0 ? `unreachable: ${members.names.join(', ')}` : `all ${members.total} reachable`,
      `Check them with: hivemind member list.${hasNoQuorum(status)
        ? ''
        : ' Remove nodes that will not return: hivemind node remove NAME.'}`
    ]
  ]
  for (const { name, addresses, error } of addressErrors) {
    const from = name === status.name ? 'by other nodes' : 'from here'
    rows.push([`address of ${name}`, 'warning', `${addresses.join(', ')} cannot be reached ${from}: ${error}`,
      `Open the port in its firewall, or restart ${name} with another address: hivemind agent start --advertise ADDR.`])
  }
  for (const { role, capability } of unmet) {
    const remedy = 'Enable a role with that capability, or start the nodes that hold one: hivemind role list.'
    rows.push([`role ${role}`, byRule('capability-missing'), `requires ${capability}, which no node provides`, remedy])
  }
  if (joinsWaiting > 0) {
    rows.push(['joins', 'warning', `${joinsWaiting} waiting for approval`,
      'Approve or deny them: hivemind join-request list.'])
  }
  return rows
}

/** Version, clock, disk and load of the agent. */
const agentChecks = (status: Status, now: number): Row[] => [...releaseAndClock(status, now), ...diskAndLoad(status)]

function releaseAndClock ({ agent, unknownEntries }: Status, now: number): Row[] {
  return [
    [
      'version',
      agent.version === VERSION ? 'ok' : 'warning',
      `agent ${agent.version}, command line ${VERSION}`,
      'Restart the agent after an upgrade: hivemind agent stop, then hivemind agent start.'
    ],
    [
      'entries',
      unknownEntries > 0 ? 'warning' : 'ok',
      `${unknownEntries} of an unknown type`,
      'They come from a newer release. Upgrade this agent.'
    ],
    clockRow(agent, now)
  ]
}

/** A step is worth a warning until it is used, and for an hour. */
function clockRow ({ startedAt, clockStep: step }: Status['agent'], now: number): Row {
  const remedy = 'Use NTP. A wrong time of less than ten minutes has no effect on jobs and log entries.'
  if (step == null || (step.used && Math.abs(now - Date.parse(step.at)) > 3_600_000))
    return ['clock', Date.parse(startedAt) > now + 60_000 ? 'warning' : 'ok', new Date(now).toISOString(), remedy]
  const by = `${step.byMs < 0 ? 'back' : 'forward'} by ${formatDuration(Math.abs(step.byMs))}`
  return ['clock', 'warning', `the system clock stepped ${by} at ${step.at}`, remedy]
}

function diskAndLoad (status: Status): Row[] {
  const { agent } = status
  const remedy = 'The agent repairs this. If it happens again, check the disk.'
  return [
    [
      'memory',
      status.repair === null ? 'ok' : 'warning',
      status.repair === null
        ? 'the log is complete'
        : `fetching missing entries up to ${status.repair.index}; the agent cannot lead until then`,
      'Wait for the repair. If it does not finish, check whether the other nodes are reachable.'
    ],
    [
      'applied',
      status.commitIndex - status.appliedIndex > LAG_MAX ? 'warning' : 'ok',
      `${status.commitIndex - status.appliedIndex} entries behind the committed index`,
      'The agent is catching up, or the machine is too slow for the load.'
    ],
    [
      'event loop',
      agent.eventLoopDelayMs > LOOP_DELAY_MAX_MS ? 'warning' : 'ok',
      `p99 delay ${Math.round(agent.eventLoopDelayMs)} ms`,
      'The machine is overloaded, which can cause elections.'
    ],
    ...agent.diskNotes.map((note): Row => ['disk note', 'warning', note, remedy])
  ]
}
