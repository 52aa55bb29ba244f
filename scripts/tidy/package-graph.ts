/**
 * The dependencies between packages that docs/internals/architecture.md shows, as data, and the list of pure packages.
 *
 * Pure.
 */
import { SHIPPED_ROLES } from '@hivemind/catalogue'

/** The packages that each package may import. Add a new package here first. */
export const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  base: [],
  raft: ['base'],
  swim: ['base'],
  control: ['base'],
  feed: ['base'],
  kernel: ['base', 'raft', 'swim', 'control', 'feed'],
  wire: ['base', 'raft', 'swim', 'control', 'feed', 'kernel'],
  wal: ['base'],
  db: ['base'],
  system: ['base'],
  net: ['base'],
  contracts: ['base'],
  compose: ['base', 'contracts'],
  clouds: [],
  installer: ['base', 'system'],
  role: ['base'],
  api: ['base'],
  catalogue: ['api'],
  agent: [
    'base',
    'raft',
    'swim',
    'control',
    'feed',
    'kernel',
    'wire',
    'wal',
    'db',
    'net',
    'system',
    'role',
    'api',
    'catalogue'
  ],
  // The command line starts the agent as a program and never imports it.
  cli: ['base', 'contracts', 'compose', 'installer', 'system', 'api', 'catalogue'],
  // Simulations run the real log on a simulated disk, and measure encoded messages.
  sim: ['base', 'raft', 'swim', 'control', 'feed', 'kernel', 'wal', 'wire'],
  ui: ['api', 'contracts']
}

/** Packages that a package.json may list without importing them. */
export const MAY_DEPEND_ON: Readonly<Record<string, readonly string[]>> = {
  cli: ['agent', 'role'],
  // The files that it serves, and the roles that ship with it and run in their own processes.
  agent: ['ui', ...SHIPPED_ROLES.flatMap(({ module }) => module.split('/')[1] ?? [])]
}

/** Roles use the SDK, and what the shipped ones share. */
const ROLE_MAY_IMPORT: readonly string[] = ['role', 'clouds', 'contracts', 'installer', 'system']

export const allowedImports = (packageName: string): readonly string[] | undefined =>
  packageName.startsWith('role-') ? ROLE_MAY_IMPORT : MAY_IMPORT[packageName]

/**
 * Packages without timers, sockets, disks, promises or randomness of their own: the same state and input always give
 * the same result.
 */
export const PURE_PACKAGES: readonly string[] = ['base', 'raft', 'swim', 'control', 'feed', 'kernel', 'contracts']
