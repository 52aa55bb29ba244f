/**
 * Ensures that a job, which is a replica that runs to its end, is started at most once. The node records the start
 * before it performs it, so a job whose end was not observed counts as interrupted, and is not repeated.
 *
 * That happens when the node reboots, or the agent dies during the start, and gives the exit code 255. Code 127 means
 * that the job's program could not start.
 */

import { hasEverMoved } from '@hivemind/contracts'
import type { ExitFact } from '../../shared/run-options.ts'
import { isJob, type Vm } from '../../shared/vm.ts'
import { type Process, problemCodeOf } from '../driver.ts'
import { unlessFull } from '../os/files.ts'
import type { GuestFile } from './record.ts'
import { lacksDisks } from './step.ts'

const INTERRUPTED = { code: 255, outcome: 'interrupted' } as const
/** 127 is a shell's exit code for a program that it cannot run. */
const NOT_STARTED = { code: 127, outcome: 'failed' } as const

/** Start a guest. For a job, the start is recorded first. */
export async function startOnce(vm: Vm, file: GuestFile, start: () => Promise<void>): Promise<void> {
  if (!isJob(vm)) return await start()
  file.write(vm, { job: {} })
  try {
    await start()
  } catch (error) {
    unlessFull(() => file.write(vm, { job: { problem: (error as Error).message, problemCode: problemCodeOf(error) } }))
    throw error
  }
}

/** @returns null unless the guest is a job that has begun, and does not run any more */
export function endedJob(vm: Vm, file: GuestFile, found: Process): Process | null {
  if (!isJob(vm) || found.process !== 'none' || vm.run === 0) return null
  const { job, install = 0 } = file.present ?? {}
  // A job without a record may still have run: the record does not move with it, and is lost with its disks.
  if (job === undefined && !hasEverMoved(vm) && !lacksDisks(vm, { install })) return null
  const { problem, problemCode = 'other', exit: saved } = job ?? {}
  const seen = problem === undefined ? found.program?.exit : undefined
  if (seen !== undefined && saved === undefined) unlessFull(() => file.write(vm, { job: { exit: seen } }))
  const exit: ExitFact = { ...(saved ?? seen ?? (problem === undefined ? INTERRUPTED : NOT_STARTED)), run: vm.run }
  return { ...found, ended: vm.run, program: { exit }, ...(problem !== undefined && { problem, problemCode }) }
}
