/** The command line for other programs of this repository. */
export { type CommandIo, errors, globalOptions } from '@hivemind/command'
export { isListed, loadAll } from './framework/catalogue.ts'
export { completionScript } from './framework/completion.ts'
export { cliPage } from './framework/docs.ts'
export { EXIT_CODES, reference, roleNote } from './framework/help.ts'
export { optionRows } from './framework/help-layout.ts'
export { run } from './framework/run.ts'
export { LITE_COMMANDS, liteOptions } from './lite/commands.ts'
