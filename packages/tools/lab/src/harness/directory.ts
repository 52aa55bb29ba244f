/**
 * The directory of a demo, and the end of everything that runs in it: agents, machines, and the containers, mounts,
 * resolvers and tunnels that outlive a hypervisor. The same cleanup removes the remains of a demo that was killed.
 */
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmdirSync,
  rmSync,
  writeFileSync
} from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, defaultLabDir, errorOf } from '@hivemind/command'
import { runOffline, stopAgents } from '@hivemind/command/local-agent'
import { commandLineOf, processIds, readIfAny, run, sendSignal } from '@hivemind/system'
import { deleteLab, labDirOf, readLab, runningOf } from '../cluster/lab-file.ts'

/** The options that every demo has. `for` is in milliseconds. */
export interface DemoOptions {
  readonly for: number | undefined
  readonly dir: string | undefined
}

/** Prepare a directory of its own, run the demo in it, and delete everything. */
export async function inDemoDirectory(
  context: Context,
  name: string,
  given: string | undefined,
  run: (dir: string) => Promise<ExitCode>
): Promise<ExitCode> {
  const { env } = context.io
  const dir = labDirOf(given ?? join(defaultLabDir(env), '..', `lab-${name}`), env)
  claimDirectory(dir, name)
  context.io.cleansUp = true
  await stopDemo(context, dir, name) // An earlier one may have been killed.
  try {
    return await run(dir)
  } finally {
    context.progress.step('stopping everything')
    await stopDemo(context, dir, name)
    releaseDirectory(dir, name)
    context.progress.clear()
  }
}

const STOP_MS = 10_000
const POLL_MS = 25
/** Demos whose nodes are hypervisors, and always have networks of their own. */
const WITH_GUESTS = ['app', 'vm']

/** Where the machines have their data. */
export const machinesOf = (dir: string): string => join(dir, 'machines')

/** Where the files of an application are. */
export const projectOf = (dir: string): string => join(dir, 'project')

/** The file with the pid of the demo. Only a directory that has this file is ever cleaned up. */
const pidFileOf = (dir: string, demo: string): string => join(dir, `lab-${demo}.pid`)

/**
 * @param demo - the word after `hivemind lab`
 * @throws {HivemindError} HIVE_CLI_LAB_RUNS, HIVE_CLI_TAKEN when the directory contains something else
 */
function claimDirectory(dir: string, demo: string): void {
  mkdirSync(dir, { recursive: true, mode: 0o700 })
  if (existsSync(pidFileOf(dir, demo))) {
    const pid = Number(readFileSync(pidFileOf(dir, demo), 'utf8'))
    if (isDemo(pid, demo))
      throw new HivemindError(
        errorOf('HIVE_CLI_LAB_RUNS', `hivemind ${commandOf(demo)} is running in ${dir}, pid ${pid}`, {
          hint: 'Stop it with Ctrl-C, or choose another --dir.'
        })
      )
  } else if (readdirSync(dir).length > 0)
    throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `${dir} is not empty`, { hint: 'Choose an empty --dir.' }))
  writeFileSync(pidFileOf(dir, demo), String(process.pid))
}

function releaseDirectory(dir: string, demo: string): void {
  rmSync(pidFileOf(dir, demo), { force: true })
  rmdirSync(dir)
}

/** The directories of `role dev` have the names `role`, `role-2` and so on. */
const commandOf = (demo: string): string => (demo.startsWith('role') ? 'role dev' : `lab ${demo}`)

/** After a restart of the machine, this very process may have the pid of an earlier one. */
const isDemo = (pid: number, demo: string): boolean =>
  pid !== process.pid && commandLineOf(pid).some((word, at, words) => `${word} ${words[at + 1]}` === commandOf(demo))

async function stopDemo(context: Context, dir: string, demo: string): Promise<void> {
  const lab = readLab(dir)
  const networks = WITH_GUESTS.includes(demo) ? networksOf(commandsBelow(dir)) : new Set<string>()
  // First the voters, because they create machines.
  if (lab !== null) await stopAgents(context, runningOf(lab), STOP_MS, 'kill')
  await killAll(dir)
  await endGuests(dir, networks)
  const machines = machinesOf(dir)
  const homes = [
    ...(lab?.agents.map(({ dataDir }) => dataDir) ?? []),
    ...(existsSync(machines) ? readdirSync(machines).map(name => join(machines, name)) : [])
  ]
  await Promise.all(
    homes
      .filter(home => existsSync(join(home, 'processes')))
      .map(async directory => await runOffline(context, { type: 'processes-stop', directory }))
  )
  for (const path of [machines, projectOf(dir), join(dir, 'keys')])
    rmSync(path, { recursive: true, force: true, maxRetries: 5 })
  if (lab !== null) deleteLab(dir, lab)
}

/** Kill everything below a directory. Its data is not needed any more. */
async function killAll(dir: string): Promise<void> {
  for (let pids = commandsBelow(dir); pids.length > 0; pids = commandsBelow(dir)) {
    for (const pid of pids) {
      const problem = sendSignal(pid, 'SIGKILL')
      if (problem !== '') throw new Error(`process ${pid}: ${problem}`)
    }
    await new Promise(resolve => {
      setTimeout(resolve, POLL_MS)
    })
  }
}

/** Agents, commands that start some, and virtual machines, whose directory is below another one (proc(5)). */
const commandsBelow = (dir: string): readonly number[] =>
  processIds().filter(pid => {
    const words = pid > 1 ? commandLineOf(pid) : []
    return ['--data-dir', '-pidfile'].some(option => words[words.indexOf(option) + 1]?.startsWith(`${dir}/`) === true)
  })

const RESOLVERS = '/run/hivemind-resolvers/'

const optionIn = (words: readonly string[], option: string): string =>
  words.find(word => word.startsWith(`${option}=`))?.slice(option.length + 1) ?? ''

function networkOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`)
  } catch {
    return ''
  }
}

/** The network namespaces of processes, except that of this computer. */
const networksOf = (pids: readonly number[]): ReadonlySet<string> =>
  new Set(pids.map(networkOf).filter(network => network !== '' && network !== networkOf(1)))

/** @param networks - of the nodes that were below `dir`, and have ended */
async function endGuests(dir: string, networks: ReadonlySet<string>): Promise<void> {
  if (networks.size === 0) return
  for (const pid of processIds()) {
    const [program = '', ...words] = commandLineOf(pid)
    const bundle = optionIn(words, '--bundle')
    const pidFile = optionIn(words, '--pid-file')
    const isResolver = basename(program) === 'dnsmasq' && pidFile.startsWith(RESOLVERS)
    if (basename(program) === 'conmon' && bundle.startsWith(`${dir}/`)) {
      await run('runc', ['--root', join(bundle, 'runc'), 'delete', '--force', optionIn(words, '--cid')]).catch(() => {})
      sendSignal(pid, 'SIGKILL')
    } else if ((isResolver || basename(program) === 'wireguard-go') && networks.has(networkOf(pid))) {
      sendSignal(pid, 'SIGTERM')
      if (isResolver) rmSync(dirname(pidFile), { recursive: true, force: true })
    }
  }
  for (const point of mountsBelow(dir)) await run('umount', ['--lazy', point]).catch(() => {})
}

/** The mount points below a directory, the newest first. See proc_pid_mountinfo(5). */
const mountsBelow = (dir: string): readonly string[] =>
  (readIfAny('/proc/self/mountinfo') ?? '')
    .split('\n')
    .map(line => line.split(' ')[4] ?? '')
    .map(point => point.replace(/\\(\d{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8))))
    .filter(point => point.startsWith(`${dir}/`))
    .reverse()
