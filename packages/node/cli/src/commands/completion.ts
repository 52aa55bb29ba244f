/** `hivemind completion bash|zsh|fish`. */
import { didYouMean, EXIT } from '@hivemind/base'
import { alternatives, defineCommand, usageError } from '@hivemind/command'

const SHELLS = ['bash', 'zsh', 'fish'] as const

export const completion = defineCommand({
  name: 'completion',
  about: 'Print the completion script for a shell.',
  details: 'It includes the commands of all shipped roles, and those of your own roles if an agent answers.',
  examples: [
    'source <(hivemind completion bash)',
    'source <(hivemind completion zsh)',
    'hivemind completion fish > ~/.config/fish/completions/hivemind.fish'
  ],
  operands: [{ name: 'SHELL', about: 'bash, zsh or fish.' }],
  options: {},
  async run ({ operands: [shell = ''] }, context) {
    const known = SHELLS.find(each => each === shell)
    if (known === undefined) throw usageError(`SHELL must be ${alternatives(SHELLS)}; found ` +
      `"${shell}"${didYouMean(shell, SHELLS)}`)
    const { completionScript } = await import('../framework/completion.ts')
    const { loadAll } = await import('../framework/catalogue.ts')
    const { allTeamCommands } = await import('../framework/roles/team-commands.ts')
    const ofRoles = await allTeamCommands(context.globals, context.io)
    context.output.writeFile(completionScript(known, [...await loadAll(), ...ofRoles]))
    return EXIT.ok
  }
})
