/** `hivemind role ask NAME ASK [JSON]`. */
import { defineCommand } from '@hivemind/command'
import { parseJsonObject } from '@hivemind/command/input'
import { checkOption, reasonOption } from '@hivemind/command/output'
import { onOption, showAnswer } from '@hivemind/command/roles'

export const roleAsk = defineCommand({
  name: 'role ask',
  about: 'Send a request to a role and show its JSON response.',
  details:
    'The role may work on any node: if this one does not hold it, the agent asks a holder that can be reached. Some ' +
      'requests are about the node itself, and need --on elsewhere. A streamed answer appears as it comes, until Ctrl-C. ' +
      'The documentation of a role lists its requests; so does the error about an unknown one. Exit code 10 means ' +
      'that some nodes did not answer.',
  examples: [
    'hivemind role ask host list',
    'hivemind role ask host list --on all',
    'hivemind role ask dns query \'{"name":"web.service"}\'',
    'hivemind role ask pages draw @page.json'
  ],
  operands: [
    { name: 'NAME', about: 'Name of an enabled role.' },
    { name: 'ASK', about: 'Name of the request.' },
    { name: 'INPUT', about: 'A JSON object, or @FILE. The default is {}.', optional: true }
  ],
  options: { on: onOption, 'dry-run': checkOption, reason: reasonOption },
  async run ({ operands: [role = '', ask = '', input = '{}'], options }, context) {
    const client = await context.client()
    const { on, reason, 'dry-run': dryRun } = options
    const request = { role, ask, input: parseJsonObject(input), on, reason, dryRun, signal: context.io.stop }
    return await showAnswer(context, await client.askRole(request), request)
  }
})
