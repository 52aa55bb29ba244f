/** The part of a debug bundle that needs no agent: the data directory, and the process of the agent. */
import { lstatSync, readdirSync, readFileSync, statfsSync } from 'node:fs'
import { freemem, loadavg, release, totalmem, uptime } from 'node:os'
import { join } from 'node:path'
import { lastError, readSettings, runningPid } from '@hivemind/command/local-agent'
import { readIfAny } from '@hivemind/system'
import { readAgentLog } from '@hivemind/system/agent-log'
import { localChecks } from '../cluster/checks.ts'
import type { BundleContents } from './bundle-contents.ts'
import { FIELDS, pickFields } from './bundle-fields.ts'

export const LOG_ABOUT = 'The end of the log of the agent, with known messages and fields only.'
export const NO_LOG = 'there is no agent.log to read, and no journal of the service'

const PROCESS_FIELDS = /^(State|Threads|VmRSS|VmHWM|VmSwap|FDSize):\s+(.*)$/gm

export async function collectLocal (bundle: BundleContents, dataDir: string): Promise<void> {
  await bundle.collect('local/checks.json', 'The local checks of hivemind doctor.', () =>
    pickFields(localChecks(dataDir), 'name verdict'))
  await bundle.collect('local/agent.json', 'The settings of the agent.', () =>
    pickFields(readSettings(dataDir), FIELDS.agentJson))
  await bundle.collect('local/files.json', 'Names, sizes and modes in the data directory.', () => filesIn(dataDir))
  await bundle.collect('local/process.json', 'The process of the agent, its last error, and the load.', () =>
    processOf(dataDir))
  const log = await readAgentLog(dataDir)
  if (log === null) bundle.lack('local/log.ndjson', NO_LOG)
  else bundle.add('local/log.ndjson', LOG_ABOUT, log)
}

const filesIn = (dataDir: string): readonly object[] => readdirSync(dataDir).flatMap(name => {
  const found = lstatSync(join(dataDir, name), { throwIfNoEntry: false })
  return found === undefined ? [] : [{ name, bytes: found.size, mode: found.mode.toString(8), changedAt: found.mtime }]
})

function processOf (dataDir: string): object {
  const pid = runningPid(dataDir)
  const { bavail, bsize } = statfsSync(dataDir)
  const status = pid === null ? '' : readIfAny(`/proc/${pid}/status`) ?? ''
  return {
    pid, ...Object.fromEntries([...status.matchAll(PROCESS_FIELDS)].map(([, name, value]) => [name, value])),
    waitsIn: pid === null ? null : waitChannelOf(pid), lastError: lastError(dataDir)?.code ?? null,
    kernel: release(), uptimeSeconds: uptime(), load: loadavg(), memoryBytes: totalmem(), freeMemoryBytes: freemem(),
    freeDiskBytes: bavail * bsize
  }
}

/** The function of Linux in which the main thread sleeps, which tells a hanging disk from a busy agent. */
function waitChannelOf (pid: number): string | null {
  try {
    return readFileSync(`/proc/${pid}/wchan`, 'utf8')
  } catch { return null }
}
