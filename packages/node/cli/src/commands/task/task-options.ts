/** Options that describe a task, for `task run` and `cron add`. */
import type { CallArguments } from '@hivemind/api'
import type { Values } from '@hivemind/command'
import { parseJsonObject, selectorOption } from '@hivemind/command/input'

export const taskOptions = {
  selector: { ...selectorOption, about: 'Run it only on nodes with these tags.' },
  input: { kind: 'text', short: 'i', value: 'JSON', about: 'Input of the action: a JSON object, or @FILE.' },
  on: {
    kind: 'text', value: 'NAMES', repeats: ',',
    about: 'Nodes to run on, separated by commas. The default is every node that holds the role.'
  },
  any: { kind: 'flag', about: 'Run it on one node: the holder of the role that runs the fewest tasks.' },
  queue: { kind: 'text', short: 'q', value: 'NAME', about: 'Add the task to this queue.' },
  hold: { kind: 'flag', about: 'If it fails, block its queue until it is retried or cancelled.' },
  tries: {
    kind: 'count', value: 'COUNT', default: '1', minimum: 1, about: 'Number of attempts on each target.'
  }
} as const

type Wanted = CallArguments<'cron-add'>[0]['body']['task']

export function taskOf (role: string, action: string, options: Values<typeof taskOptions>): Wanted {
  const { input, on = '', selector = '', any, queue = '', hold: holds, tries } = options
  const members = on.split(',').map(name => name.trim()).filter(name => name !== '')
  const given = input === undefined ? {} : { input: parseJsonObject(input) }
  return { role, action, members, selector, any, queue, holds, tries, ...given }
}
