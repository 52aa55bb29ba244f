/**
 * Changes the running nginx to the installed program, without closing a port:
 *
 * 1. The installed program must accept the configuration, and answer a request in a directory of its own.
 * 2. The role writes an order and reloads nginx. The master finds the order (`lua/handover.lua`), and executes the new
 *    program with its listeners and a copy of its shared memory. The old workers serve meanwhile.
 * 3. When new workers answer, the old ones finish their requests and end.
 *
 * nginx's own way, SIGUSR2, does not work here: a master in the foreground ignores it, the agent supervises one pid,
 * and the shared memory would be lost. Step 3 needs only `/proc`, so the next process of a killed role completes it.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { firstAnswer, mappingsOf, readIfAny, replaceFileSync, sendSignal, statOf } from '@hivemind/system'
import { askGeneration } from '../control/client.ts'
import { readErrors } from '../control/config-loader.ts'
import { FILES, NGINX_COMMAND } from '../files.ts'
import { socketFilesOf } from '../listeners/sockets.ts'
import { testConfig } from '../nginx/config-test.ts'
import { renderConfig, type Settings } from '../nginx/config-text.ts'
import { quoteLine } from '../nginx/exits.ts'
import { acceptingWorkers, cacheProcesses } from '../nginx/workers.ts'

const TRIAL_SECONDS = 10
const HANDOVER_MS = 30_000
const POLL_MS = 20

/** @throws with the reason why the installed program would not work */
export async function tryInstalledProgram(settings: Settings): Promise<void> {
  const config = readIfAny(FILES.config)
  const refusal = config ? await testConfig(config) : null
  if (refusal !== null) throw new Error(refusal)
  rmSync(FILES.trial, { recursive: true, force: true })
  for (const socket of [FILES.control, FILES.relay])
    mkdirSync(join(FILES.trial, dirname(socket)), { recursive: true, mode: 0o700 })
  const { text } = renderConfig([], { ...settings, listen: [], lua: `../${settings.lua}` })
  writeFileSync(join(FILES.trial, FILES.config), text)
  try {
    await runTrial()
  } finally {
    rmSync(FILES.trial, { recursive: true, force: true })
  }
}

/** `nginx -t` runs no Lua and no worker, so only a real start shows that they work. */
async function runTrial(): Promise<void> {
  // timeout(1) ends the trial even if the role is killed.
  const words = ['-k', '2', String(TRIAL_SECONDS), ...NGINX_COMMAND]
  const child = spawn('timeout', words, { cwd: FILES.trial, stdio: ['ignore', 'ignore', 'pipe'] })
  let output = ''
  child.stderr.on('data', part => {
    output ||= String(part)
  })
  await once(child, 'spawn')
  const exited = once(child, 'exit')
  const socket = { path: join(FILES.trial, FILES.control) }
  while (child.exitCode === null && child.signalCode === null) {
    const answer = await firstAnswer(socket, 'GET /statistics HTTP/1.0\r\n\r\n').catch(() => '')
    if (String(answer).startsWith('HTTP/1.1 200')) {
      child.kill()
      return void (await exited)
    }
    await delay(POLL_MS)
  }
  throw new Error(
    quoteLine(
      output
        .split('\n', 1)
        .join()
        .replace(/(?<=process) \d+/, '')
    ) || 'it answers no request'
  )
}

/** The inodes of the shared memory of a process. A reload keeps them, and a handover keeps none. */
const zonesOf = (pid: number): readonly string[] => mappingsOf(pid).match(/\d+(?= +\/dev\/zero )/g) ?? []

const hasAny = (pid: number, zones: readonly string[]): boolean => zonesOf(pid).some(zone => zones.includes(zone))

/** Whether the master can be told to hand over. The configuration of release 0.1.3 has no code for it. */
export const canHandOver = (): boolean =>
  readIfAny(FILES.config)?.includes("require('handover')") === true && acceptingWorkers().length > 0

/** @throws if no new workers answer; the old ones then go on */
export async function handOver(master: number, signal: AbortSignal): Promise<void> {
  const before = zonesOf(master)
  const endMs = performance.now() + HANDOVER_MS
  const order = { pid: master, command: NGINX_COMMAND, ...socketFilesOf(master) }
  writeFileSync(FILES.errorLog, '')
  replaceFileSync(FILES.handover, JSON.stringify(order), { durable: false })
  try {
    sendSignal(master, 'SIGHUP')
    while (hasAny(master, before) || (await retireOldWorkers(master)) === null) {
      const problem = readErrors()
      if (problem !== '') throw new Error(problem)
      if (!existsSync(FILES.config)) throw new Error('its configuration was deleted')
      if (statOf(master) === null) throw new Error('it has exited')
      if (performance.now() > endMs) throw new Error(`it has not taken over in ${HANDOVER_MS / 1_000} s`)
      await delay(POLL_MS, undefined, { signal })
    }
  } finally {
    rmSync(FILES.handover, { force: true })
  }
}

/**
 * Let the workers of an earlier program finish their requests and end. The master does not know them any more.
 *
 * @returns their number; null while the master has no workers of its own that answer
 */
export async function retireOldWorkers(master: number): Promise<number | null> {
  const zones = zonesOf(master)
  const isOld = (pid: number): boolean => !hasAny(pid, zones)
  const workers = acceptingWorkers()
  if (workers.every(isOld) || (await askGeneration()) === null) return null
  const old = [...workers, ...cacheProcesses()].filter(isOld)
  for (const pid of old) sendSignal(pid, 'SIGQUIT')
  return old.length
}
