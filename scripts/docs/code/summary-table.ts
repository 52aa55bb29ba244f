/**
 * Prints the line that `hivemind --help` shows for each of its main words, so that it need not load their commands.
 *
 * It runs in a process of its own so that it sees the catalogue that was just written.
 */
import { aboutWord, commandsUnder } from '../../../packages/node/cli/src/program/catalogue.ts'
import { SECTIONS } from '../../../packages/node/cli/src/program/menu.ts'

const words = SECTIONS.flatMap(({ main }) => main)
const rows = await Promise.all(
  words.map(async word => `  ${word}:\n    ${JSON.stringify(aboutWord(word, await commandsUnder(word)))}`)
)
process.stdout.write(`// Made by \`npm run docs -- --fix\` from the commands and program/menu.ts; edit there.
export const SUMMARIES: Readonly<Record<string, string>> = {
${rows.join(',\n')}
}
`)
