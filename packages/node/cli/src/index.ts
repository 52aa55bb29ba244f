/** The command line for other programs of this repository. */
export { type CommandIo, errors, globalOptions } from '@hivemind/command'
export { LITE_COMMANDS, liteOptions } from './lite/commands.ts'
export { isListed, loadAll } from './program/catalogue.ts'
export { completionScript } from './program/completion.ts'
export { cliPage } from './program/docs.ts'
export { EXIT_CODES, reference, roleNote } from './program/help.ts'
export { run } from './program/run.ts'
export { optionRows } from './terminal/help-layout.ts'
