/** Measures processes: duration of commands; CPU time, memory and wake-ups of running processes. */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

export interface CommandTimes {
  readonly minMs: number
  readonly medianMs: number
  readonly maxMs: number
}

export interface TimedCommand {
  readonly name: string
  readonly command: string
  readonly args: readonly string[]
}

/** The environment of a user, without variables of build machines that slow down the start of Node. */
export function plainEnvironment(): NodeJS.ProcessEnv {
  const { NODE_EXTRA_CA_CERTS: _certs, NODE_OPTIONS: _options, ...env } = process.env
  return { ...env, NO_COLOR: '1' }
}

/**
 * Time commands in turn, so that other load disturbs all of them alike.
 *
 * @param runs - number of runs, after one that does not count
 * @returns the milliseconds of each run, by the name of the command
 * @throws {Error} when a command fails
 */
export function timeCommands(commands: readonly TimedCommand[], runs: number): ReadonlyMap<string, readonly number[]> {
  const times = new Map<string, number[]>(commands.map(({ name }) => [name, []]))
  for (let run = 0; run <= runs; run++) {
    for (const { name, command, args } of commands) {
      const startedAt = performance.now()
      const { status, stderr, error } = spawnSync(command, args, { env: plainEnvironment(), encoding: 'utf8' })
      const ms = performance.now() - startedAt
      if (status !== 0) throw new Error(`${name} failed: ${error?.message ?? stderr}`)
      if (run > 0) times.get(name)?.push(ms)
    }
  }
  return times
}

export function summarize(times: readonly number[]): CommandTimes {
  const sorted = times.toSorted((a, b) => a - b)
  return { minMs: sorted[0] ?? 0, medianMs: medianOf(times), maxMs: sorted.at(-1) ?? 0 }
}

export const medianOf = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0

/** Resident memory. */
export function residentBytes(pid: number): number {
  const row = /^VmRSS:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
  return Number(row?.[1] ?? 0) * 1_024
}

/** The most resident memory that a process has had. */
export function peakResidentBytes(pid: number): number {
  const row = /^VmHWM:\s+(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
  return Number(row?.[1] ?? 0) * 1_024
}

/** Memory that no other process shares. Processes of the same program share its executable. */
export function unsharedBytes(pid: number): number {
  const rows = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8').matchAll(/^Private_\w+:\s+(\d+) kB/gm)
  return [...rows].reduce((sum, [, kb]) => sum + Number(kb), 0) * 1_024
}

/** CPU time since the start of a process. */
export function cpuMs(pid: number): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? []
  return (Number(fields[11]) + Number(fields[12])) * 10
}

/** Number of times that threads of a process waited for something and were woken up. */
export function wakeUpsOf(pid: number): number {
  const threads = readdirSync(`/proc/${pid}/task`)
  const statuses = threads.map(thread => readFileSync(`/proc/${pid}/task/${thread}/status`, 'utf8'))
  return statuses.reduce((sum, text) => sum + Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(text)?.[1] ?? 0), 0)
}

/** Debian installs servers into /usr/sbin, which is not on the PATH of every user. */
export const SERVER_PATH = `${process.env['PATH']}:/usr/sbin`

export const isInstalled = (program: string): boolean =>
  spawnSync('which', [program], { env: { ...process.env, PATH: SERVER_PATH } }).status === 0

/** @throws {Error} when a program is not installed, with its Debian package */
export function requireProgram(program: string, debian: string): void {
  if (!isInstalled(program)) throw new Error(`${program} is not installed; on Debian: apt-get install ${debian}`)
}

/** Products for `--peer`, with their program and Debian package. */
const PEERS = {
  etcd: { program: 'etcd', debian: 'etcd-server' },
  serf: { program: 'serf', debian: 'serf' },
  knot: { program: 'knotd', debian: 'knot' },
  nats: { program: 'nats-server', debian: 'nats-server' }
} as const

/**
 * Parse `--peer`.
 *
 * @param supported - products that the bench can measure
 * @throws {Error} when the product is not supported or not installed
 */
export function parsePeer<Peer extends keyof typeof PEERS>(
  option: string | undefined,
  supported: readonly Peer[]
): Peer | null {
  if (option === undefined) return null
  const peer = supported.find(one => one === option)
  if (peer === undefined) throw new Error(`--peer is ${option}, expected ${supported.join(' or ')}`)
  const { program, debian } = PEERS[peer]
  requireProgram(program, debian)
  return peer
}

/** Parse `--peer` for a bench that supports one product. */
export const hasPeer = (option: string | undefined, peer: keyof typeof PEERS): boolean =>
  parsePeer(option, [peer]) !== null
