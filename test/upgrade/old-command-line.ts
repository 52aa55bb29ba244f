/** The command line and the shipped roles of an earlier release, loaded from its sources into this process. */
import { join } from 'node:path'
import type { AnyCommand, CommandIo, globalOptions, readOptions } from '@hivemind/command'
import type { Role } from '@hivemind/role'
import type { ran, ranLite } from '../../packages/node/cli/test/running.ts'
import { codeInManual } from './manual.ts'

export type Words = readonly string[]

/** Release 0.1.1 gives the name of the command, and later ones the command. */
interface Found {
  readonly name?: string
  readonly command?: AnyCommand
  readonly rest: Words
}

interface Exports {
  readonly commands: Readonly<Record<string, () => Promise<AnyCommand>>>
  readonly findCommand: (argv: Words, io: CommandIo) => Found | Promise<Found>
  readonly commandOf: (role: string, command: NonNullable<Role['commands']>[number]) => AnyCommand
  readonly globalOptions: typeof globalOptions
  readonly readOptions: typeof readOptions
  readonly ran: typeof ran
  readonly ranLite: typeof ranLite
}

export interface OldCommandLine extends Exports {
  readonly roles: ReadonlyMap<string, Role>
  /** Commands that run in the client. */
  readonly core: readonly AnyCommand[]
  readonly ofRoles: readonly AnyCommand[]
  /** The code in its manual. */
  readonly code: Words
}

const IN_ALL = ['certificates', 'dns', 'fleet', 'floating-ip', 'host', 'nginx', 'package-server']
const indexesOf = (...names: Words): Words => names.map(name => `${name}/src/index`)
const SINCE_THIRD = [
  ...['placement', 'hypervisor'].map(name => `hypervisor/src/${name}/index`),
  ...['accounts', 'ssh-proxy'].map(name => `ssh-proxy/src/${name}/index`),
  ...indexesOf(...IN_ALL, 'deployer', 'notifier')
]
const FRAMEWORK = [
  'cli/src/commands/index',
  'cli/test/running',
  'cli/src/framework/command-lookup',
  'cli/src/framework/options'
]
const IN_LAYERS = {
  program: [
    'sdk/command/src/index',
    'node/cli/src/program/client-commands',
    'node/cli/test/running',
    'node/cli/src/program/lookup',
    'node/cli/src/role-commands/commands'
  ],
  roles: [...SINCE_THIRD, ...indexesOf('backup')].map(path => `roles/${path}`)
}

/** Where each release has the `Exports` of its program, and its roles. */
const SOURCES = {
  '0.1.1': {
    program: [...FRAMEWORK, 'cli/src/framework/role-commands'],
    roles: [
      'hypervisor/src/placement/role',
      'ssh-proxy/src/quota-role',
      ...indexesOf(...IN_ALL, 'hypervisor', 'ssh-proxy')
    ].map(path => `role-${path}`)
  },
  '0.1.2': {
    program: [...FRAMEWORK, 'cli/src/framework/roles/commands'],
    roles: SINCE_THIRD.map(path => `role-${path}`)
  },
  '0.1.3': IN_LAYERS,
  '0.1.4': IN_LAYERS,
  '0.1.5': IN_LAYERS,
  '0.1.6': IN_LAYERS,
  '0.1.7': IN_LAYERS
} as const

export const rolesIn = (modules: readonly object[]): ReadonlyMap<string, Role> =>
  new Map((modules as ReadonlyArray<{ readonly role: Role }>).map(({ role }) => [role.manifest.name, role]))

/** @param root - its checkout */
export async function loadCommandLine(version: keyof typeof SOURCES, root: string): Promise<OldCommandLine> {
  const load = async (paths: Words): Promise<object[]> =>
    await Promise.all(paths.map(async path => await import(join(root, 'packages', `${path}.ts`))))
  const exports: Exports = Object.assign({}, ...(await load(SOURCES[version].program)))
  const roles = rolesIn(await load(SOURCES[version].roles))
  return {
    ...exports,
    roles,
    core: await Promise.all(Object.values(exports.commands).map(async load => await load())),
    ofRoles: [...roles].flatMap(([name, { commands = [] }]) => commands.map(one => exports.commandOf(name, one))),
    code: codeInManual(root).filter(line => !line.endsWith(' [options]')) // Those describe the syntax.
  }
}
