/**
 * The dependencies between packages that docs/architecture.md shows, as data, and the list of pure packages.
 *
 * Pure.
 */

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
  clouds: [],
  role: ['base'],
  api: ['base'],
  agent: ['base', 'raft', 'swim', 'control', 'feed', 'kernel', 'wire', 'wal', 'db', 'net', 'system', 'role', 'api'],
  // The command line starts the agent as a program and never imports it.
  cli: ['base', 'contracts', 'system', 'api'],
  // Simulations run the real log on a simulated disk, and measure encoded messages.
  sim: ['base', 'raft', 'swim', 'control', 'feed', 'kernel', 'wal', 'wire'],
  ui: ['api']
}

/** Packages that a package.json may list without importing them. */
export const MAY_DEPEND_ON: Readonly<Record<string, readonly string[]>> = {
  cli: ['agent', 'role'],
  // Roles that ship with the agent and run in their own processes.
  agent: [
    'role-certificates', 'role-dns', 'role-fleet', 'role-floating-ip', 'role-host', 'role-hypervisor', 'role-nginx',
    'role-package-server', 'role-ssh-proxy'
  ]
}

/** Roles use the SDK, and what the shipped ones share. */
const ROLE_MAY_IMPORT: readonly string[] = ['role', 'clouds', 'contracts', 'system']

export const allowedImports = (packageName: string): readonly string[] | undefined =>
  packageName.startsWith('role-') ? ROLE_MAY_IMPORT : MAY_IMPORT[packageName]

/**
 * Packages without timers, sockets, disks, promises or randomness of their own: the same state and input always give
 * the same result.
 */
export const PURE_PACKAGES: readonly string[] = ['base', 'raft', 'swim', 'control', 'feed', 'kernel', 'contracts']
