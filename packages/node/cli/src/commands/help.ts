/** `hivemind help [COMMAND]`. */
import { EXIT } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { findCommand } from '../framework/command-lookup.ts'

export const help = defineCommand({
  name: 'help',
  about: 'Show an overview of the commands, or the help of one command.',
  details: 'With -o json, the output contains all commands and options as data.',
  examples: ['hivemind help', 'hivemind help --all', 'hivemind help log append', 'hivemind help --json'],
  operands: [{ name: 'COMMAND', about: 'Name of a command.', optional: true, many: true }],
  options: { all: { kind: 'flag', about: 'List every command, the global options and the exit codes.' } },
  async run ({ operands, options }, context) {
    const { fullHelp, helpFor, reference } = await import('../framework/help.ts')
    const { output, io, globals } = context
    if (output.form !== 'table') {
      output.show({ kind: 'CommandList', items: await reference(), text: () => '' })
      return EXIT.ok
    }
    const found = await findCommand(operands, io, globals)
    if (found.type === 'command' && found.rest.length > 0)
      throw usageError(`"${found.command.name}" has no command "${found.rest[0]}"`)
    output.write(await (options.all && found.type === 'nothing' ? fullHelp(io, globals) : helpFor(found, io, globals)))
    return EXIT.ok
  }
})
