/**
 * The desired state of a program that a role runs, saved beside its process, so that the next agent continues with it.
 *
 * The file is not flushed: after a power failure no program runs that it could describe.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ProgramSpec } from '@hivemind/role/protocol'
import type { SupervisedProcess } from '../../processes/process-supervisor.ts'

export interface ProgramState {
  readonly role: string
  readonly name: string
  readonly spec: ProgramSpec
  /** Revision of the role that started it last. */
  readonly revision: number
  /** The account of the role; absent for the agent's own. */
  readonly user?: string
  readonly wanted: 'online' | 'offline'
  /** Rises with each change. */
  readonly version: number
  /** Version of the last requested restart. */
  readonly restarted: number
}

const FILE = 'program.json'

/** Its path below the homes of all processes. */
export const programFile = (id: string): string => join(id, FILE)

/** @returns null for a directory of another kind of process, or an unreadable file */
export function loadProgram(home: string): ProgramState | null {
  try {
    return JSON.parse(readFileSync(join(home, FILE), 'utf8')) as ProgramState
  } catch {
    return null
  }
}

/** The name of a program's process and directory. The dot keeps it apart from the IDs of processes in the log. */
export const programId = ({ role, name }: Pick<ProgramState, 'role' | 'name'>): string => `${role}.${name}`

/** Whether an earlier agent has started programs of roles. */
export function hasPrograms(dataDirectory: string): boolean {
  try {
    return readdirSync(join(dataDirectory, 'processes')).some(id => id.includes('.'))
  } catch {
    return false
  }
}

/** A program as the process supervisor runs it. It is always started again, since its role decides when to stop it. */
export function supervisedProcess(state: ProgramState): SupervisedProcess {
  const { role, name, spec, user, wanted, version, restarted } = state
  const {
    command,
    environment,
    ports,
    readyPort,
    stop: { signal, ms }
  } = spec
  return {
    resource: { id: programId(state), name: programId(state), version },
    definition: {
      role,
      template: name,
      instance: 1,
      managed: true,
      wanted,
      command,
      environment,
      restarted,
      endpoints: Object.entries(ports).map(([name, port]) => ({ name, port })),
      check: readyPort === null ? { type: 'none' } : { type: 'tcp', port: readyPort },
      restarts: Number.MAX_SAFE_INTEGER,
      stop: { signal, ms, kills: true },
      settings: {},
      ...(user === undefined ? {} : { user })
    }
  }
}
