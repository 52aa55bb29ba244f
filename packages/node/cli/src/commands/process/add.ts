/** `hivemind process add ROLE`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { reasonOf, reasonOption, resultOf } from '@hivemind/command/output'
import { configurationText } from './configuration-text.ts'
import { dryRunOption, processPositionText, settingsOf, waitForProcesses, waitOptions } from './process-options.ts'
import { processTable } from './process-text.ts'

export const processAdd = defineCommand({
  name: 'process add',
  about: 'Add processes of a role to a node and allocate their ports, all or nothing.',
  details: 'Processes are created from the templates of the role. Each port is the first free one in the range of ' +
    'the template; if none is free, nothing changes and the error names the holders. The role is enabled on the node ' +
    'if necessary. To get the configuration of the new processes, use -o env, -o systemd or, later, hivemind process ' +
    'configuration.',
  examples: [
    'hivemind process add pages --on b',
    'hivemind process add pages --on b --template worker --set instances=4 --set level=debug',
    'hivemind process add pages --on b --dry-run',
    'hivemind process add pages --on b -o env'
  ],
  operands: [{ name: 'ROLE', about: 'Name of an enabled role with process templates.' }],
  options: {
    on: { kind: 'text', value: 'NODE', about: 'Node to run on. The default is this node.' },
    template: { kind: 'text', value: 'NAME', about: 'Use only this template. The default is all templates.' },
    set: { kind: 'text', value: 'KEY=VALUE', repeats: true, about: 'A setting of the template.' },
    output: {
      kind: 'text', short: 'o', value: 'FORMAT', choices: ['table', 'wide', 'json', 'ndjson', 'env', 'systemd'],
      about: 'Output format: table, wide, json or ndjson, or the configuration as env or systemd.'
    },
    'dry-run': dryRunOption,
    ...waitOptions,
    reason: reasonOption
  },
  async run ({ operands: [role = ''], options }, context) {
    const { on, template, set, output: form, reason, wait, detach } = options
    const client = await context.client()
    const node = on ?? (await client.status()).name
    const reply = await client.call('process-add', {
      body: {
        node, dryRun: options['dry-run'], ...reasonOf(reason),
        roles: [{ role, settings: settingsOf(set), ...template === undefined ? {} : { template } }]
      }
    })
    const { place: position, processes, enabled } = reply.item
    for (const name of enabled) context.progress.hint(`(enabled role ${name} on ${node})`)
    if (form === 'env' || form === 'systemd') context.output.writeFile(configurationText(processes, form))
    else {
      context.output.show(resultOf(reply, style =>
        `${processTable(processes, style)}\n${processPositionText(style, position)}`))
    }
    if (detach || position === null) return EXIT.ok
    return await waitForProcesses(context, processes.map(({ id }) => id), wait)
  }
})
