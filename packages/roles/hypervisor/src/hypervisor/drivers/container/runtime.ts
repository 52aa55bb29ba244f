/**
 * Creates, signals and removes containers with runc. Each container has a conmon process, which holds its streams and
 * records its output and exit code. So a container does not depend on any process of ours.
 */

import { spawn } from 'node:child_process'
import { chmodSync, closeSync, existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { setTimeout as delay } from 'node:timers/promises'
import {
  commandLineOf,
  findProgram,
  isBeforeExec,
  type ProgramError,
  quoteOutput,
  readIfAny,
  run
} from '@hivemind/system'
import * as z from 'zod'
import { isReplica } from '../../../shared/vm.ts'
import { SEGMENT_BYTES } from '../../logs/retention.ts'
import type { Guest, GuestPlace } from '../../own-driver.ts'
import { bundleOf, containerIdOf, journalMarkOf } from './paths.ts'
import { isOfThisBoot, readRun } from './run-record.ts'
import { hasTerminal, maskedProgramOf } from './spec/runtime-config.ts'

const OUTPUT_BYTES_MAX = 1_048_576
const EXECUTE_MS = 3_000
const POLL_MS = 10

type Place = Pick<GuestPlace, 'directory'>

export const outputOf = (place: Place): string => join(bundleOf(place), 'output.log')
export const outputBytesMax = ({ vm }: GuestPlace): number => (isReplica(vm) ? SEGMENT_BYTES : OUTPUT_BYTES_MAX)
const stateOf = (place: Place): string => join(bundleOf(place), 'runc')
export const runcOptions = (place: Place): readonly string[] => ['--root', stateOf(place)]

/**
 * runc expects its state to end with a boot, but ours is on a disk. After a power cut the file may be empty, and then
 * fails every command of runc. If it is whole, it names a pid that another process may have by now.
 */
function dropStaleState(place: Place): void {
  const text = readIfAny(join(stateOf(place), containerIdOf(place), 'state.json'))
  if (text === null || hasMonitor(place)) return
  const last = readRun(place) // The record is written before the state, and removed after it.
  if (last === null || !isOfThisBoot(last) || parse(text) === null) rmSync(stateOf(place), { recursive: true })
}

/** @param after - words behind the name of the container. @throws with what runc has complained about */
async function runc(place: Place, command: readonly string[], ...after: readonly string[]): Promise<string> {
  dropStaleState(place)
  const words = [...runcOptions(place), ...command, containerIdOf(place), ...after]
  const { stdout } = await run('runc', words, { detached: true }).catch((error: ProgramError) => {
    throw failureOf(error)
  })
  return stdout
}

const failureOf = (cause: ProgramError): Error =>
  new Error(`runc: ${lastComplaint(cause.stderr) || cause.message}`, { cause })

/** runc writes such lines: `time="..." level=error msg="..."`. */
function lastComplaint(text: string): string {
  const lines = text.trim().split('\n')
  const line = lines.findLast(one => / level=(error|fatal) /.test(one)) ?? lines.at(-1) ?? ''
  const [, message] = / msg=("(?:[^"\\]|\\.)*")/.exec(line) ?? []
  return quoteOutput(message === undefined ? line : String(parse(message) ?? message))
}

/** conmon still writes its file, so `app logs` needs no journal. */
function journalOptions({ vm: { replica } }: GuestPlace): readonly string[] {
  if (replica?.runtime?.journald === undefined) return []
  const { tag = `${replica.application}.${replica.service}` } = replica.runtime.journald
  return ['--log-path=journald:', `--log-tag=${tag}`]
}

const created = z.object({ data: z.int(), message: z.string().optional() })

/** Make the container, whose program waits for `startContainer`. @returns its main process */
export async function createContainer(place: GuestPlace): Promise<number> {
  const inBundle = (name: string): string => join(bundleOf(place), name)
  mkdirSync(inBundle('exits'), { recursive: true })
  const complaints = openSync(inBundle('conmon.log'), 'w', 0o600)
  const journal = journalOptions(place)
  if (journal.length > 0) writeFileSync(journalMarkOf(place), '')
  const id = containerIdOf(place)
  const options = {
    'api-version': '1',
    cid: id,
    cuuid: id,
    name: place.vm.name,
    bundle: bundleOf(place),
    runtime: findProgram('runc') ?? 'runc',
    'container-pidfile': inBundle('pid'),
    'conmon-pidfile': inBundle('conmon.pid'),
    'exit-dir': inBundle('exits'),
    'log-path': `k8s-file:${outputOf(place)}`,
    'log-size-max': String(outputBytesMax(place))
  }
  const child = spawn(
    'nice',
    [
      // Roles run at a low priority, which `nice` undoes for the container.
      '-n',
      String(-getPriority()),
      'conmon',
      '--full-attach',
      ...journal,
      ...(hasTerminal(place.vm) ? ['--terminal'] : []),
      ...(place.vm.replica?.runtime?.stdinOpen ? ['--stdin', '--leave-stdin-open'] : []),
      ...runcOptions(place).map(option => `--runtime-arg=${option}`),
      ...Object.entries(options).map(([name, value]) => `--${name}=${value}`)
    ],
    {
      detached: true,
      cwd: bundleOf(place),
      stdio: ['ignore', 'ignore', complaints, 'pipe'],
      env: { ...process.env, _OCI_SYNCPIPE: '3' }
    }
  )
  closeSync(complaints)
  const problem = new Promise<never>((_, reject) => {
    child.on('error', reject)
  })
  const answer = await Promise.race([problem, firstLine(child.stdio[3] as Readable)])
  const { data = -1, message = readFileSync(inBundle('conmon.log'), 'utf8') } =
    created.safeParse(parse(answer)).data ?? {}
  if (data <= 0) {
    const advice = message.includes('error setting rlimit') ? '; its "ulimits" exceed what this node allows' : ''
    const masked = message.includes('exec: ') ? maskedProgramOf(place.vm) : undefined
    if (masked !== undefined) throw new Error(`the container has no executable file "${masked}"`)
    throw new Error(`runc did not create the container: ${lastComplaint(message) || 'conmon has ended'}${advice}`)
  }
  // runc gives the pipes to the initial user, but a server that changes its user may still log to /dev/stdout.
  if (!hasTerminal(place.vm)) for (const output of [1, 2]) chmodSync(`/proc/${data}/fd/${output}`, 0o666)
  return data
}

/** Only one line is read, because the pipe stays open for as long as conmon runs. */
async function firstLine(input: Readable): Promise<string> {
  for await (const line of createInterface({ input })) return line
  return ''
}

function parse(json: string): unknown {
  try {
    return JSON.parse(json)
  } catch {
    return null
  }
}

/** Resolves when the program has replaced runc, which may be a moment after `runc start` has ended. */
export async function startContainer(guest: Guest, pid: number): Promise<void> {
  await runc(guest, ['start'])
  while (isBeforeExec(pid)) await delay(POLL_MS, undefined, { signal: guest.signal })
}

/**
 * Call this before another program enters a container. runc also enters one that it has only created, whose first
 * process has threads with all capabilities and no filter of system calls.
 */
export function expectStarted(place: Place): void {
  const pid = readRun(place)?.pid ?? 0
  if (pid === 0 || isBeforeExec(pid)) throw new Error('the container has not started; try again')
}

export interface ContainerState {
  readonly status: 'created' | 'running' | 'paused' | 'stopped'
  readonly pid: number
}
const state = z.object({ status: z.enum(['created', 'running', 'paused', 'stopped']), pid: z.int().default(0) })

/** Null if there is none. */
export async function findContainer(place: Place): Promise<ContainerState | null> {
  try {
    return state.parse(JSON.parse(await runc(place, ['state'])))
  } catch (error) {
    if (/does not exist/.test((error as Error).message)) return null
    throw error
  }
}

export const signalContainer = async (place: Place, signal: number): Promise<unknown> =>
  await runc(place, ['kill'], String(signal))

/**
 * Run a program of the image. It may never end and would block the guest's next step, so we wait only for a while.
 *
 * @param program - in the container, without options
 */
export async function executeInside(place: Place, program: string): Promise<void> {
  expectStarted(place)
  await run('runc', [...runcOptions(place), 'exec', containerIdOf(place), program], { timeoutMs: EXECUTE_MS }).catch(
    (error: ProgramError) => {
      if (error.code !== 'ETIMEDOUT') throw failureOf(error)
    }
  )
}

/** Kill the container, and wait until its exit code is written. It may not exist, or may still be being created. */
export async function removeContainer(place: Place): Promise<void> {
  if (existsSync(stateOf(place))) await runc(place, ['delete', '--force'])
  while (hasMonitor(place)) {
    await delay(POLL_MS)
    await runc(place, ['delete', '--force'])
  }
}

/** Whether conmon runs for the container, and may still write its exit code. */
export function hasMonitor(place: Place): boolean {
  try {
    const pid = readFileSync(join(bundleOf(place), 'conmon.pid'), 'utf8')
    return commandLineOf(Number(pid)).includes(`--bundle=${bundleOf(place)}`)
  } catch {
    return false
  }
}
