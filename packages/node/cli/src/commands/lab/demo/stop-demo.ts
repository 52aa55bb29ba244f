/** Ends everything that the demo started, also what an earlier one left behind that was killed. */
import { existsSync, mkdirSync, readdirSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { type Context, errorOf } from '@hivemind/command'
import { runOffline, stopAgents } from '@hivemind/command/local-agent'
import { commandLineOf, processIds, sendSignal } from '@hivemind/system'
import { deleteLab, readLab, runningOf } from '../lab-file.ts'
import { endGuests, networksOf } from './guest-remains.ts'

const STOP_MS = 10_000
const POLL_MS = 25
/** Demos whose nodes are hypervisors, and always have networks of their own. */
const WITH_GUESTS = ['app', 'vm']

/** Where the machines have their data. */
export const machinesOf = (dir: string): string => join(dir, 'machines')

/** Where the files of an application are. */
export const projectOf = (dir: string): string => join(dir, 'project')

/** Has the pid of the command. Only a directory with this file is cleaned up. */
const pidFileOf = (dir: string, demo: string): string => join(dir, `lab-${demo}.pid`)

/**
 * @param demo - the word after `hivemind lab`
 * @throws {HivemindError} HIVE_CLI_LAB_RUNS, HIVE_CLI_TAKEN when the directory contains something else
 */
export function claimDirectory (dir: string, demo: string): void {
  mkdirSync(dir, { recursive: true, mode: 0o700 })
  if (existsSync(pidFileOf(dir, demo))) {
    const pid = Number(readFileSync(pidFileOf(dir, demo), 'utf8'))
    if (isDemo(pid, demo))
      throw new HivemindError(errorOf('HIVE_CLI_LAB_RUNS', `hivemind lab ${demo} is running in ${dir}, pid ${pid}`, {
        hint: 'Stop it with Ctrl-C, or choose another --dir.'
      }))
  } else if (readdirSync(dir).length > 0)
    throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `${dir} is not empty`, { hint: 'Choose an empty --dir.' }))
  writeFileSync(pidFileOf(dir, demo), String(process.pid))
}

export function releaseDirectory (dir: string, demo: string): void {
  rmSync(pidFileOf(dir, demo), { force: true })
  rmdirSync(dir)
}

const isDemo = (pid: number, demo: string): boolean =>
  commandLineOf(pid).some((word, at, words) => word === 'lab' && words[at + 1] === demo)

export async function stopDemo (context: Context, dir: string, demo: string): Promise<void> {
  const lab = readLab(dir)
  const networks = WITH_GUESTS.includes(demo) ? networksOf(commandsBelow(dir)) : new Set<string>()
  // First the voters, because they create machines.
  if (lab !== null) await stopAgents(context, runningOf(lab), STOP_MS, 'kill')
  await killAll(dir)
  await endGuests(dir, networks)
  const machines = machinesOf(dir)
  const homes = [
    ...lab?.agents.map(({ dataDir }) => dataDir) ?? [],
    ...existsSync(machines) ? readdirSync(machines).map(name => join(machines, name)) : []
  ]
  await Promise.all(homes.filter(home => existsSync(join(home, 'processes'))).map(async directory =>
    await runOffline(context, { type: 'processes-stop', directory })))
  for (const path of [machines, projectOf(dir), join(dir, 'keys')])
    rmSync(path, { recursive: true, force: true, maxRetries: 5 })
  if (lab !== null) deleteLab(dir, lab)
}

/** Kill everything below a directory. Its data is not needed any more. */
async function killAll (dir: string): Promise<void> {
  for (let pids = commandsBelow(dir); pids.length > 0; pids = commandsBelow(dir)) {
    for (const pid of pids) {
      const problem = sendSignal(pid, 'SIGKILL')
      if (problem !== '') throw new Error(`process ${pid}: ${problem}`)
    }
    await new Promise(resolve => { setTimeout(resolve, POLL_MS) })
  }
}

/** Agents, commands that start some, and virtual machines, whose directory is below another one (proc(5)). */
const commandsBelow = (dir: string): readonly number[] => processIds().filter(pid => {
  const words = pid > 1 ? commandLineOf(pid) : []
  return ['--data-dir', '-pidfile'].some(option => words[words.indexOf(option) + 1]?.startsWith(`${dir}/`) === true)
})
