/**
 * Which package may import which, and which packages are pure.
 *
 * The folder of a package gives its rule: no package imports a higher layer. Some packages have a rule of their own,
 * each for a reason. Cycles within a layer need no rule here, because `tsc -b` refuses them.
 */
import { WORKSPACES, workspaceAt } from '../workspaces.ts'

type Names = readonly string[]

const inLayer = (wanted: string): Names =>
  [...WORKSPACES.values()].filter(({ layer }) => layer === wanted).map(({ name }) => name)

const CORE = inLayer('core')
const SDK = inLayer('sdk')
const ROLES = inLayer('roles')
/** The state machines that the kernel connects. None of them knows another. */
const STATE_MACHINES: Names = ['raft', 'swim', 'control', 'feed']

/** Of the core, most packages see only `base`. The rest of it runs in the agent and in its simulation. */
const BY_LAYER: Readonly<Record<string, Names>> = {
  core: ['base'],
  sdk: ['base', ...SDK],
  roles: ['base', ...SDK],
  tools: ['base', ...SDK, ...ROLES],
  node: ['base', ...SDK]
}

const BY_PACKAGE: Readonly<Record<string, Names>> = {
  kernel: ['base', ...STATE_MACHINES],
  wire: ['base', ...STATE_MACHINES, 'kernel'],
  // These two are published with `base` alone.
  role: ['base'],
  api: ['base'],
  // Each role's process loads these, so they must not lead to the command line.
  clouds: ['system'],
  contracts: ['base', 'role'],
  system: ['base'],
  installer: ['base', 'system'],
  // Simulations run the real log on a simulated disk, and measure encoded messages.
  sim: ['base', ...STATE_MACHINES, 'kernel', 'wal', 'wire'],
  agent: [...CORE, 'system', 'role', 'api', 'catalogue'],
  // The command line starts the agent as a program and never imports it.
  cli: ['base', ...SDK, 'lab'],
  // The console runs in a browser.
  ui: ['base', 'api', 'contracts']
}

/** What a role's process may load. Only the role's client, which runs in the command line, may use the whole layer. */
const IN_ROLE_PROCESS: Names = ['role', 'clouds', 'contracts', 'installer', 'system']
const ROLE_PROCESS_FILE = /^packages\/roles\/[^/]+\/(src|test)\/(?!client\/)/

/** Packages that a package.json may list without importing them, or that only its generated files import. */
export const MAY_DEPEND_ON: Readonly<Record<string, Names>> = {
  cli: ['agent', 'role', ...ROLES],
  // The files that it serves, and the roles that ship with it and run in their own processes.
  agent: ['ui', ...ROLES]
}

/** @param path - of a file in a package. @returns undefined if the package is in no known layer */
export function allowedImports(path: string): Names | undefined {
  const { name = '', layer = '' } = workspaceAt(path) ?? {}
  return ROLE_PROCESS_FILE.test(path) ? IN_ROLE_PROCESS : (BY_PACKAGE[name] ?? BY_LAYER[layer])
}

/**
 * Packages without timers, sockets, disks, promises or randomness of their own: the same state and input always give
 * the same result.
 */
export const PURE_PACKAGES: Names = ['base', ...STATE_MACHINES, 'kernel', 'contracts']
