/**
 * Makes the table from which `hivemind` loads a command without loading the others. It lists each exported
 * `defineCommand` of the command line and the lab, in the order of its file.
 *
 * Reads the sources.
 */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

const COMMANDS = 'packages/node/cli/src/commands'
const LAB = 'packages/tools/lab/src/commands.ts'
const DEFINITION = /^export const (\w+) = defineCommand\(\{\s+name: '([^']+)'/gm

/** @returns the path of the table, and its text */
export function commandTable(root: string): [path: string, text: string] {
  const rows = [
    ...globSync('*/**/*.ts', { cwd: join(root, COMMANDS) })
      .sort()
      .flatMap(file => rowsOf(join(root, COMMANDS, file), `./${file}`)),
    ...rowsOf(join(root, LAB), '@hivemind/lab')
  ]
  return [
    `${COMMANDS}/table.ts`,
    `/** Made by \`npm run docs -- --fix\` from the definitions of the commands; edit there. */
import { type AnyCommand, anyCommand } from '@hivemind/command'

export const COMMANDS: Readonly<Record<string, () => Promise<AnyCommand>>> = {
${rows.join(',\n')}
}
`
  ]
}

function rowsOf(path: string, specifier: string): string[] {
  const text = readFileSync(path, 'utf8')
  const definitions = [...text.matchAll(DEFINITION)]
  if (definitions.length !== text.split('defineCommand(').length - 1)
    throw new Error(`${path}: export each command as a constant, with a literal name as its first field`)
  return definitions.map(([, constant, name]) => {
    const row = `  '${name}': async () => anyCommand((await import('${specifier}')).${constant})`
    return row.length < 120 ? row : row.replace('=> ', '=>\n    ')
  })
}
