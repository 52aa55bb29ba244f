/** `hivemind process configuration NAME...`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { configurationOf, configurationText } from './configuration-text.ts'

export const processConfiguration = defineCommand({
  name: 'process configuration',
  about: 'Print the configuration of processes as environment variables, JSON or systemd units.',
  details: 'This is the configuration with which the agent starts the process.',
  examples: [
    'hivemind process configuration b.web-1',
    'hivemind process configuration b.web-1 -o systemd > /etc/systemd/system/web-1.service',
    'hivemind process configuration b.web-1 b.web-2 -o json'
  ],
  operands: [{ name: 'NAME', about: 'Name or ID of a process.', many: true }],
  options: {
    output: {
      kind: 'text', short: 'o', value: 'FORMAT', choices: ['env', 'json', 'systemd', 'table', 'wide', 'ndjson'],
      about: 'Output format: env (default), json, ndjson or systemd.'
    }
  },
  async run ({ operands: names, options: { output: form } }, context) {
    const client = await context.client()
    const replies = await Promise.all(names.map(async name =>
      await client.call('process-show', { params: { name } })))
    const processes = replies.map(({ item }) => item)
    if (context.output.form === 'table')
      context.output.writeFile(configurationText(processes, form === 'systemd' ? form : 'env'))
    else {
      const items = processes.map(configurationOf)
      context.output.show({ kind: 'ProcessConfigurationList', items, meta: replies[0]?.meta, text: () => '' })
    }
    return EXIT.ok
  }
})
