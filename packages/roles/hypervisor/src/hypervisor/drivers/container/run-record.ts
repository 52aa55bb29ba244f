/** What is known about the last start of a container: a file beside it, and the exit code that conmon leaves. */

import { existsSync, readFileSync, readlinkSync, rmSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { identityOf, replaceFileSync, statOf } from '@hivemind/system'
import * as z from 'zod'
import { programFacts, RESTART_POLICIES } from '../../../shared/run-options.ts'
import { jsonReader, watchPath } from '../../os/polled-files.ts'
import type { GuestPlace } from '../../own-driver.ts'
import { bundleOf, containerIdOf } from './paths.ts'

export const check = z.object({
  command: z.array(z.string()).readonly(),
  intervalMs: z.number(),
  timeoutMs: z.number(),
  retries: z.number(),
  startMs: z.number()
})

export type Check = z.output<typeof check>

const processId = z.object({
  /** The main process of a container; 0 while it has not begun. */
  pid: z.int().default(0),
  /** When that process began, in ticks since the boot of the node: a later process can have the same pid. */
  ticks: z.string().default(''),
  /** The boot of the node, after which both numbers repeat. Release 0.1.3 did not record it. */
  boot: z.string().optional()
})
export type ProcessId = z.output<typeof processId>

export const THIS_BOOT = identityOf(process.pid)?.boot

export const isOfThisBoot = ({ boot = THIS_BOOT }: ProcessId): boolean => boot === THIS_BOOT

export const isAlive = (id: ProcessId): boolean => id.pid > 0 && isOfThisBoot(id) && statOf(id.pid)?.start === id.ticks

/** How a container is supervised, as its definition and its image said when it was started. */
export const supervision = z.object({
  /** Why it could not get the AppArmor profile; empty if it got it, and absent if it is to have none. */
  profileFailure: z.string().optional(),
  /** Whether the container runs an init system, which can shut itself down. */
  isSystem: z.boolean().default(false),
  /** If this is empty, the container gets SIGTERM, and an init system is stopped with its program `poweroff`. */
  stopSignal: z.string().default(''),
  restart: z.enum(RESTART_POLICIES).optional(),
  /** Whether exit code 0 counts as a failure if the container turns out to be a server. */
  restartsServer: z.boolean().optional(),
  check: check.optional(),
  /** The TCP ports on which it may serve. If absent, the first check that passes makes it healthy. */
  ports: z.array(z.int()).readonly().optional(),
  /** Whether the container gets its whole grace period, even if it does not seem to handle its stop signal. */
  hasFullGrace: z.boolean().optional(),
  /** The name under which other replicas find its network namespace. */
  networkGroup: z.string().optional(),
  /** The replica whose network namespace it has joined. */
  networkOwner: processId.optional(),
  /** Directory of the control group that its systemd manages. */
  systemdGroup: z.string().optional()
})
export type Supervision = z.output<typeof supervision>

const record = supervision.extend({
  /** Number of the start that was ordered. */
  run: z.int(),
  /** In milliseconds since 1970. */
  startedAt: z.number(),
  ...processId.shape,
  /** How often the container has failed since its start was ordered. A long run resets the count. */
  failures: z.int().default(0),
  /** Whether the node has asked the container to stop. */
  isAsked: z.boolean().default(false),
  /** Whether the stop signal was sent while the container had a handler for it. */
  isSignalled: z.boolean().optional(),
  health: programFacts.shape.health,
  wasHealthy: programFacts.shape.wasHealthy,
  /** Whether a replica took connections when it became healthy. Unlike a setup script, it is not meant to end. */
  isServer: z.boolean().optional(),
  /** For `app run`: the role process that has started the program for its client, and the program's exit code. */
  attachedBy: z.int().optional(),
  programCode: z.int().optional(),
  /** The routes that the node gave it, unless the container may change them. */
  routes: z.array(z.string()).optional(),
  /** How the run before has ended. */
  exit: programFacts.shape.exit
})
export type RunRecord = Readonly<z.output<typeof record>>

type Place = Pick<GuestPlace, 'directory'>
const pathOf = (place: Place): string => join(bundleOf(place), 'run.json')
const exitOf = (place: Place): string => join(bundleOf(place), 'exits', containerIdOf(place))
const outOfMemoryOf = (place: Place): string => join(bundleOf(place), 'oom')

const readRecord = jsonReader(record)
export const readRun = (place: Place): RunRecord | null => readRecord(pathOf(place))

/** The record describes a process, so it need not survive a power cut. */
export const writeRun = (place: Place, run: RunRecord): void =>
  replaceFileSync(pathOf(place), JSON.stringify(run), { durable: false })

/** One system call, where `isAlive` takes four. A process that has exited has no namespace, even as a zombie. */
function mountNamespaceOf(pid: number): string | null {
  try {
    return readlinkSync(`/proc/${pid}/ns/mnt`)
  } catch {
    return null
  }
}

/** @returns a test of whether the process has ended, or its record may have changed */
export function watchRun(place: Place, run: RunRecord): () => boolean {
  const namespace = mountNamespaceOf(run.pid)
  const hasNewRecord = watchPath(pathOf(place))
  const isKnown = namespace !== null && isAlive(run)
  return () => hasNewRecord() || !((isKnown && mountNamespaceOf(run.pid) === namespace) || isAlive(run))
}

export interface Exit {
  readonly code: number
  readonly atMs: number
  /** Whether it has needed more memory than it may use. */
  readonly isOutOfMemory: boolean
}

/** @returns null while the container runs, and if conmon did not see its end, as after a power cut */
export function readExit(place: Place): Exit | null {
  try {
    const text = readFileSync(exitOf(place), 'utf8')
    if (!/^\d{1,3}$/.test(text)) return null
    const { mtimeMs: atMs } = statSync(exitOf(place))
    return { code: Number(text), atMs, isOutOfMemory: existsSync(outOfMemoryOf(place)) }
  } catch {
    return null
  }
}

export const forgetRun = (place: Place): void => rmSync(pathOf(place), { force: true })
export function forgetExit(place: Place): void {
  for (const path of [exitOf(place), outOfMemoryOf(place)]) rmSync(path, { force: true })
}
