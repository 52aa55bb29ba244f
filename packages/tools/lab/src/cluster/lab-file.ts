/** `lab.json`, which lists the agents of a lab. */
import { mkdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { join, resolve } from 'node:path'
import { HivemindError } from '@hivemind/base'
import { defaultLabDir, type Environment, errorOf } from '@hivemind/command'
import { type RunningAgent, runningPid } from '@hivemind/command/local-agent'
import { commandLineOf, processIds, replaceFileSync } from '@hivemind/system'

export interface LabAgent {
  readonly name: string
  readonly part: 'voter' | 'member'
  readonly dataDir: string
  readonly listen: string
}
export interface Lab {
  /** Whether all agents have joined. Only such a lab can be restarted. */
  readonly whole: boolean
  readonly startedAt: string
  readonly agents: readonly LabAgent[]
}

export const labDirOf = (dir: string | undefined, env: Environment): string => resolve(dir ?? defaultLabDir(env))

export function readLab(dir: string): Lab | null {
  try {
    const lab = JSON.parse(readFileSync(join(dir, 'lab.json'), 'utf8')) as Partial<Lab>
    return Array.isArray(lab.agents)
      ? { whole: lab.whole === true, startedAt: lab.startedAt ?? '', agents: lab.agents }
      : null
  } catch {
    return null
  }
}

/** @throws {HivemindError} HIVE_CLI_NO_LAB */
export function requireLab(dir: string): Lab {
  const lab = readLab(dir)
  if (lab === null) throw new HivemindError(errorOf('HIVE_CLI_NO_LAB', `there is no lab in ${dir}`))
  return lab
}

export function writeLab(dir: string, lab: Lab): void {
  mkdirSync(dir, { recursive: true, mode: 0o700 })
  replaceFileSync(join(dir, 'lab.json'), `${JSON.stringify(lab, null, 2)}\n`)
}

/** Delete the data of a lab, but no other files in its directory. */
export function deleteLab(dir: string, lab: Lab): void {
  for (const { name } of lab.agents)
    if (/^[a-z0-9-]+$/.test(name)) rmSync(join(dir, name), { recursive: true, force: true })
  rmSync(join(dir, 'lab.json'), { force: true })
}

/** The running agents of a lab, including those that are still loading and have no pid file yet. */
export const runningOf = (lab: Lab): RunningAgent[] =>
  lab.agents.flatMap(({ dataDir }) => {
    const pid = runningPid(dataDir) ?? processIds().find(pid => isStartedFor(dataDir, pid))
    return pid === undefined ? [] : [{ dataDir, pid }]
  })

const isStartedFor = (dataDir: string, pid: number): boolean =>
  /\/main\.[jt]s run --data-dir (.*)$/.exec(commandLineOf(pid).join(' '))?.[1] === dataDir

/** Agents named a, b, c and so on, voters first. */
export function planLab(
  dir: string,
  voters: number,
  members: number,
  ports: readonly number[],
  host = '127.0.0.1'
): LabAgent[] {
  return Array.from({ length: voters + members }, (_, at) => {
    const name = at < 26 ? String.fromCharCode(97 + at) : `n${at}`
    return { name, part: at < voters ? 'voter' : 'member', dataDir: join(dir, name), listen: `${host}:${ports[at]}` }
  })
}

/** Consecutive ports from `base`, or free ones when it is 0. */
export async function choosePorts(base: number, count: number): Promise<number[]> {
  if (base !== 0) return Array.from({ length: count }, (_, at) => base + at)
  const servers = Array.from({ length: count }, () => createServer().listen(0, '127.0.0.1'))
  await Promise.all(
    servers.map(
      server =>
        new Promise(listening => {
          server.once('listening', listening)
        })
    )
  )
  const ports = servers.map(server => (server.address() as { port: number }).port)
  await Promise.all(
    servers.map(
      server =>
        new Promise(closed => {
          server.close(closed)
        })
    )
  )
  return ports
}
