/** `hivemind recover plan`. */
import { resolve } from 'node:path'
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { runOffline } from '@hivemind/command/local-agent'
import { type NamedPlan, nextStep, planText } from './plan-text.ts'

export const recoverPlan = defineCommand({
  name: 'recover plan',
  about: 'Plan the recovery from a lost quorum, and show what may be lost.',
  details: 'Use this only if a majority of voters is lost for good; if they are only down, start them again. First ' +
    'stop the agents of the survivors that you name: they become the new voters, even if they did not vote before. ' +
    'Leave the other nodes running: the plan asks them, and names those that have more of the log. This command ' +
    'changes nothing.',
  examples: [
    'hivemind recover plan /var/lib/hivemind',
    'hivemind recover plan /var/lib/hivemind b.report.json',
    'hivemind recover plan ./a ./d -o json'
  ],
  operands: [
    {
      name: 'SURVIVOR',
      about: 'Data directory of a stopped agent, or its report from hivemind recover inspect -o json.',
      many: true
    }
  ],
  isLocal: true,
  options: {},
  async run ({ operands }, context) {
    const sources = operands.map(source => resolve(source))
    const found = await runOffline<NamedPlan>(context, { type: 'recover-plan', sources })
    context.output.show({ kind: 'RecoveryPlan', item: found, text: style => planText(found, style) })
    if (context.output.form === 'table') context.progress.hint(nextStep(found, operands))
    return EXIT.ok
  }
})
