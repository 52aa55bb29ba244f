/** `hivemind process reset`. */
import type { Process } from '@hivemind/api'
import { defineCommand } from '@hivemind/command'
import { changeProcesses, type Outcome, outcome, showOutcomes } from './batch.ts'
import { stateOptions } from './process-options.ts'
import { nameOrAll, optionalProcessOperand, selectionOptions, selectProcesses } from './selection.ts'
import { isControlled, reasonFor } from './start-stop-all.ts'

export const processReset = defineCommand({
  name: 'process reset',
  about: 'Clear the FAILED state of a process, without starting it.',
  details: 'The process becomes OFFLINE, its count of exits is 0, and its problem ends. To try it again instead, use ' +
    'hivemind process start. One that failed because it did not stop gets its stop signal again. Exit code 10 means ' +
    'that a process is still FAILED, or that its node is unreachable.',
  examples: ['hivemind process reset b.web-1', 'hivemind process reset --all', 'hivemind process reset --all --on b'],
  operands: [optionalProcessOperand],
  options: { ...selectionOptions, ...stateOptions },
  async run ({ operands: [given], options }, context) {
    const name = nameOrAll('process reset', given, options)
    const client = await context.client()
    const all = await selectProcesses(client, options)
    const selected = name === null ? all : [(await client.call('process-show', { params: { name } })).item]
    const failed = selected.filter(process => isControlled(process) && process.state === 'FAILED')
    const batch = { ...options, wanted: 'offline', reason: reasonFor('process reset', options.reason) } as const
    const outcomes = await changeProcesses(context, failed, { ...batch, retries: true })
    const others = selected.filter(process => !failed.includes(process)).map(leftAlone)
      .filter(({ result }) => name !== null || result !== 'unchanged')
    return showOutcomes(context, 'reset', [...outcomes, ...others], options['dry-run'])
  }
})

/** A process on an unreachable node is not touched: the node may have started it again, and would stop it. */
function leftAlone (process: Process): Outcome {
  const { state, node, managed } = process
  if (node === '') return outcome(process, 'unchanged', 'its node was removed')
  if (state === 'UNKNOWN') return outcome(process, 'blocked', `${node} does not tell whether it has failed`)
  return state === 'FAILED' && !managed
    ? outcome(process, 'blocked', `not managed: start it on ${node}, or delete its pid file`)
    : outcome(process, 'unchanged', 'it has not failed')
}
