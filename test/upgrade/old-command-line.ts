/** The command line and the shipped roles of an earlier release, loaded from its sources into this process. */
import { join } from 'node:path'
import type { AnyCommand, CommandIo, globalOptions, readOptions } from '@hivemind/command'
import type { Role } from '@hivemind/role'
import type { ran, ranLite } from '../../packages/node/cli/test/running.ts'
import { codeInManual } from './manual.ts'

export type Words = readonly string[]

/** Release 0.1.1 gives the name of the command, and later ones the command. */
interface Found { readonly name?: string, readonly command?: AnyCommand, readonly rest: Words }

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

const indexesOf = (...names: Words): Words => names.map(name => `role-${name}/src/index`)
const IN_ALL = indexesOf('certificates', 'dns', 'fleet', 'floating-ip', 'host', 'nginx', 'package-server')

/** Where each release has `commandOf` and its roles. */
const SOURCES = {
  '0.1.1': {
    commandOf: 'cli/src/framework/role-commands',
    roles: [
      'role-hypervisor/src/placement/role', 'role-ssh-proxy/src/quota-role', ...IN_ALL,
      ...indexesOf('hypervisor', 'ssh-proxy')
    ]
  },
  '0.1.2': {
    commandOf: 'cli/src/framework/roles/commands',
    roles: [
      ...['placement', 'hypervisor'].map(name => `role-hypervisor/src/${name}/index`),
      ...['accounts', 'ssh-proxy'].map(name => `role-ssh-proxy/src/${name}/index`),
      ...IN_ALL, ...indexesOf('deployer', 'notifier')
    ]
  }
} as const

export const rolesIn = (modules: readonly object[]): ReadonlyMap<string, Role> =>
  new Map((modules as ReadonlyArray<{ readonly role: Role }>).map(({ role }) => [role.manifest.name, role]))

/** @param root - its checkout */
export async function loadCommandLine (version: keyof typeof SOURCES, root: string): Promise<OldCommandLine> {
  const load = async (paths: Words): Promise<object[]> =>
    await Promise.all(paths.map(async path => await import(join(root, 'packages', `${path}.ts`))))
  const exports: Exports = Object.assign({}, ...await load([
    'cli/src/commands/index', 'cli/test/running', 'cli/src/framework/command-lookup', 'cli/src/framework/options',
    SOURCES[version].commandOf
  ]))
  const roles = rolesIn(await load(SOURCES[version].roles))
  return {
    ...exports,
    roles,
    core: await Promise.all(Object.values(exports.commands).map(async load => await load())),
    ofRoles: [...roles].flatMap(([name, { commands = [] }]) => commands.map(one => exports.commandOf(name, one))),
    code: codeInManual(root).filter(line => !line.endsWith(' [options]')) // Those describe the syntax.
  }
}
