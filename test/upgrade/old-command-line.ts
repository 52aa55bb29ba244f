/** The command line and the shipped roles of the last release, loaded from its sources into this process. */
import { join } from 'node:path'
import type { AnyCommand, CommandIo, globalOptions, readOptions } from '@hivemind/command'
import type { Role } from '@hivemind/role'
import type { ran, ranLite } from '../../packages/node/cli/test/running.ts'
import { codeInManual } from './manual.ts'

export type Words = readonly string[]

interface Found {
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

/** Where the release has the `Exports` of its program. */
const PROGRAM: Words = [
  'sdk/command/src/index',
  'node/cli/src/program/client-commands',
  'node/cli/test/running',
  'node/cli/src/program/lookup',
  'node/cli/src/role-commands/commands'
]
const ROLES: Words = [
  ...['placement', 'hypervisor'].map(name => `hypervisor/src/${name}`),
  ...['accounts', 'ssh-proxy'].map(name => `ssh-proxy/src/${name}`),
  ...'certificates dns fleet floating-ip host nginx package-server deployer notifier backup'
    .split(' ')
    .map(name => `${name}/src`)
].map(folder => `roles/${folder}/index`)

export const rolesIn = (modules: readonly object[]): ReadonlyMap<string, Role> =>
  new Map((modules as ReadonlyArray<{ readonly role: Role }>).map(({ role }) => [role.manifest.name, role]))

/** @param root - its checkout */
export async function loadCommandLine(root: string): Promise<OldCommandLine> {
  const load = async (paths: Words): Promise<object[]> =>
    await Promise.all(paths.map(async path => await import(join(root, 'packages', `${path}.ts`))))
  const exports: Exports = Object.assign({}, ...(await load(PROGRAM)))
  const roles = rolesIn(await load(ROLES))
  return {
    ...exports,
    roles,
    core: await Promise.all(Object.values(exports.commands).map(async load => await load())),
    ofRoles: [...roles].flatMap(([name, { commands = [] }]) => commands.map(one => exports.commandOf(name, one))),
    code: codeInManual(root).filter(line => !line.endsWith(' [options]')) // Those describe the syntax.
  }
}
