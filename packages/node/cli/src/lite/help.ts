/** Help of `hivemind-lite`. */
import { columns, optionRows } from '../framework/help-layout.ts'
import { LITE_COMMANDS, liteOptions } from './commands.ts'

export const liteHelp = (): string => [
  'hivemind-lite [command] [options]\n\nShow the cluster through the agent of this node. This program cannot change ' +
    'anything, works without a quorum,\nand prints the age of its data. Every account can use status, nodes and health.',
  `Commands:\n${columns(Object.entries(LITE_COMMANDS))}`,
  `Options:\n${columns(optionRows(liteOptions))}`,
  'Examples:\n  hivemind-lite\n  hivemind-lite nodes -w\n  hivemind-lite log -f\n  hivemind-lite dns web.service ' +
    'SRV\n  hivemind-lite health || page-somebody\n'
].join('\n\n')
