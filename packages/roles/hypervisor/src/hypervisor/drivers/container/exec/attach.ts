/**
 * The container of `hivemind app run`, whose program belongs to a client.
 *
 * Its first process only keeps the namespaces (`idle-process.ts`). The program runs beside it once the client has come,
 * like one of `app exec`. So it has the client's terminal from its first byte, runs only as fast as the client reads,
 * and leaves no secrets in the node's logs.
 */

import { lstatSync } from 'node:fs'
import { resolve } from 'node:path'
import { COPY_ENTRYPOINT } from '@hivemind/contracts'
import { sendSignal } from '@hivemind/system'
import type { Program, ProgramRequest } from '../../../driver.ts'
import { unlessFull } from '../../../os/files.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import { pathInside } from '../paths.ts'
import { isAlive, type RunRecord, readRun, writeRun } from '../run-record.ts'
import { expectStarted } from '../runtime.ts'
import { maskedProgramOf } from '../spec/runtime-config.ts'
import { execute, readMainProgram } from './exec.ts'

/** How long the container waits for its client. */
const ATTACH_MS = 60_000

export const isForClient = ({ vm }: Pick<GuestPlace, 'vm'>): boolean => vm.replica?.attachHash !== undefined

/**
 * runc looks only for the program of the first process, but a run without its program must fail to start too.
 *
 * @param pid - the first process of the container, through which its mounts are seen
 */
export function expectProgram(place: GuestPlace, pid: number): void {
  const {
    args: [program = ''],
    cwd,
    env
  } = readMainProgram(place)
  if (program === COPY_ENTRYPOINT) return
  const searchPath = env.find(line => line.startsWith('PATH='))?.slice('PATH='.length) ?? ''
  const isFound = (program.includes('/') ? [''] : searchPath.split(':'))
    .flatMap(directory => pathInside(`/proc/${pid}/root`, resolve(cwd, directory, program)) ?? [])
    .map(path => lstatSync(path))
    .some(found => found.isFile() && (found.mode & 0o111) !== 0)
  if (!isFound) throw new Error(`the container has no executable file "${maskedProgramOf(place.vm) ?? program}"`)
}

/** Run the program, and end the container with it. @throws if that has been done before */
export function attach(place: GuestPlace, { terminal, env }: ProgramRequest): Program {
  const end = takeContainer(place)
  const program = execute(place, { terminal, env })
  program.exit.then(end).catch(() => {}) // The guest is being removed.
  return program
}

/** Note that the client has come. @returns a function that ends the container with an exit code */
export function takeContainer(place: GuestPlace): (programCode: number) => void {
  const run = readRun(place)
  if (run === null || !isAlive(run) || run.attachedBy !== undefined)
    throw new Error(`${place.vm.name} is not waiting for a client`)
  expectStarted(place)
  writeRun(place, { ...run, attachedBy: process.pid })
  return programCode => {
    const last = readRun(place)
    if (last === null || !isAlive(last)) return
    unlessFull(() => writeRun(place, { ...last, programCode }))
    sendSignal(last.pid, 'SIGKILL')
  }
}

/** End a running container whose client has not come, or has lost its connection with an earlier role process. */
export function endIfAbandoned({ pid, startedAt, attachedBy }: RunRecord): void {
  const isAbandoned = attachedBy === undefined ? Date.now() - startedAt > ATTACH_MS : attachedBy !== process.pid
  if (isAbandoned) sendSignal(pid, 'SIGKILL')
}
