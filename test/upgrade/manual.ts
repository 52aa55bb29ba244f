/** Finds the command lines in the manual of a checkout, and splits them into words as a shell does. Reads its pages. */
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

/** What the manual's `$(cat ada.pub)` gives; as the result of any other substitution it is just a word. */
export const PUBLIC_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOQpAL6Q5sJcbf/mgMTnSdhDVbLcTsv0rQV0qH+Uulbu ada'

const TOKEN = /(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\|&;<>])+|[|&;<>]+/g
const QUOTED = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/g
const OPERATOR = /^[|&;<>]+$/

const unquote = (word: string): string =>
  word.replace(
    QUOTED,
    (_, single?: string, double?: string, escaped?: string) =>
      single ?? escaped ?? double?.replace(/\\(["\\$])/g, '$1') ?? ''
  )

/** @returns the arguments of each call of the program in a line of shell code */
export function callsIn(line: string, program = 'hivemind'): string[][] {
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

interface Code {
  readonly page: string
  readonly code: string
  /** The language of its block; null for code inside of a sentence. */
  readonly fence: string | null
}

const PAGES = ['README.md', 'docs/**/*.md', 'packages/{*,*/*,*/*/src/*}/README.md', '{scripts,test}/*/README.md']

/** Lines of code blocks, and code inside of sentences. */
export const codeByPage = (root: string): Code[] =>
  globSync(PAGES, { cwd: root })
    .sort()
    .flatMap(page => {
      // Text, the language of the opening fence, a block, that of the closing fence, and so on.
      const parts = readFileSync(join(root, page), 'utf8').split(/^\s*```(\w*).*$/m)
      return parts.flatMap((part, at): Code[] =>
        at % 4 === 2
          ? part
              .replaceAll('\\\n', ' ')
              .split('\n')
              .map(code => ({ page, code, fence: parts[at - 1] ?? '' }))
          : Array.from(part.matchAll(/`([^`\n]+)`/g), ([, code = '']) => ({ page, code, fence: null }))
      )
    })

export const codeInManual = (root: string): string[] => codeByPage(root).map(({ code }) => code)
