/** What a user does with a Compose file, under Docker Compose or under hivemind. */
import type { CommandResult } from '../../rig/index.ts'

export interface Project {
  readonly name: string
  readonly file: string
  /** Variables of the user's shell. */
  readonly variables?: Readonly<Record<string, string>>
}

export interface Container {
  readonly service: string
  /** Only once it has ended and will not be restarted. */
  readonly exitCode: number | undefined
}

export interface Engine {
  /** `docker compose up --detach`, or `hivemind apply`. */
  up: (project: Project) => Promise<CommandResult>
  restart: (project: Project, service: string) => Promise<void>
  /** Volumes stay. */
  down: (project: Project) => Promise<void>
  deleteVolumes: (project: Project) => Promise<void>
  containers: (project: Project) => Promise<readonly Container[]>
  isUnhealthy: (project: Project, service: string) => Promise<boolean>
  /** The lines of all services. */
  logs: (project: Project) => Promise<readonly string[]>
  exec: (project: Project, service: string, command: readonly string[], input?: string) => Promise<CommandResult>
  importImage: (name: string, archive: string) => Promise<void>
}

/** Both engines run in the network namespace of the test, in which this is the host. */
export const HOST = { name: 'a', address: '198.18.0.1' } as const
export const REGISTRY_PORT = 5000
