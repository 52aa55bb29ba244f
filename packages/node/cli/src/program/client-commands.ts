/** The commands that run in the client. A command's module is loaded when the command runs. */
import { type AnyCommand, anyCommand } from '@hivemind/command'
import { COMMANDS } from '../commands/table.ts'
import { ROLE_CLIENTS } from '../generated/role-clients.ts'

/** Errors list the verbs of a noun in this order, so `backup enable` of a role comes before `backup save`. */
export const commands: Readonly<Record<string, () => Promise<AnyCommand>>> = {
  ...ROLE_CLIENTS.commands({ configuration: async () => await import('../configuration/apply.ts') }),
  ...COMMANDS,
  // These two describe all other commands, so they belong to the program and not to `commands/`.
  completion: async () => anyCommand((await import('./completion.ts')).completion),
  help: async () => anyCommand((await import('./help.ts')).help)
}
