/** Finds the command lines in the manual of a checkout, and splits them into words as a shell does. Reads its pages. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** What the manual's `$(cat ada.pub)` gives; as the result of any other substitution it is just a word. */
export const PUBLIC_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOQpAL6Q5sJcbf/mgMTnSdhDVbLcTsv0rQV0qH+Uulbu ada'

const TOKEN = /(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\|&;<>])+|[|&;<>]+/g
const QUOTED = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/g
const OPERATOR = /^[|&;<>]+$/

const unquote = (word: string): string =>
  word.replace(QUOTED, (_, single?: string, double?: string, escaped?: string) =>
    single ?? escaped ?? double?.replace(/\\(["\\$])/g, '$1') ?? '')

/** @returns the arguments of each call of the program in a line of shell code */
export function callsIn (line: string, program = 'hivemind'): string[][] {
  const all = line.replace(/\$\([^()]*\)/g, PUBLIC_KEY).match(TOKEN) ?? []
  const comment = all.findIndex(token => token.startsWith('#'))
  const tokens = comment < 0 ? [...all] : all.slice(0, comment)
  return tokens.flatMap((token, at) => {
    const before = tokens[at - 1] ?? ';'
    if (token !== program || !(OPERATOR.test(before) || /^(npx|sudo|\$|\w+=.*)$/.test(before))) return []
    const rest = tokens.slice(at + 1)
    const end = rest.findIndex(word => OPERATOR.test(word))
    return [rest.slice(0, end < 0 ? undefined : end).map(unquote)]
  })
}

/** Lines of code blocks, and code inside of sentences. */
export const codeInManual = (root: string): string[] =>
  globSync(['README.md', 'docs/*.md', 'packages/*/README.md'], { cwd: root }).sort().flatMap(page =>
    readFileSync(join(root, page), 'utf8').split(/^\s*```.*$/m).flatMap((part, at) => at % 2 === 1
      ? part.replaceAll('\\\n', ' ').split('\n')
      : Array.from(part.matchAll(/`([^`\n]+)`/g), ([, code = '']) => code)))
