/** Reads what a page of the manual tells its reader to do; CONTRIBUTING.md has the conventions. Pure. */

export interface Commands {
  readonly type: 'commands'
  readonly machine: string
  readonly code: string
}

export type Step =
  | { readonly type: 'file'; readonly machine: string; readonly path: string; readonly text: string }
  | Commands
  /** What the last block has printed, among other things. */
  | { readonly type: 'output'; readonly lines: readonly string[] }

const BLOCK = /(?:^<!-- (.*) -->\n)?^```(\w*)(?: title="(.*)")?\n([\s\S]*?)^```$/gm
const ON_MACHINE = /\s# on (?:the |her )?(\w+)$/
const FAILS = /\s# fails\b/

/** @throws {Error} for a mark that means nothing, so that a misspelt one hides no block */
export function stepsOf(page: string): readonly Step[] {
  return [...page.matchAll(BLOCK)].flatMap(([, mark, language, path, text = '']): Step[] => {
    if (mark?.startsWith('not run: ') === true) return []
    if (mark === 'output') return [{ type: 'output', lines: text.split('\n').filter(line => line !== '') }]
    const machines = mark === undefined ? ['a'] : /^on (.+)$/.exec(mark)?.[1]?.split(', ')
    if (machines === undefined) throw new Error(`unknown mark: ${mark}`)
    if (path !== undefined) return machines.map(machine => ({ type: 'file', machine, path, text }))
    return language === 'sh' ? machines.flatMap(machine => commandsOf(text, machine)) : []
  })
}

/** Lines for the same machine stay together, because a command may have several. */
function commandsOf(block: string, usual: string): Commands[] {
  const all: Commands[] = []
  for (const line of block.trimEnd().split('\n')) {
    const machine = ON_MACHINE.exec(line)?.[1] ?? usual
    const code = FAILS.test(line) ? `if ${line}\nthen echo 'it did not fail'; false; fi` : line
    const before = all.at(-1)?.machine === machine ? `${all.pop()?.code}\n` : ''
    all.push({ type: 'commands', machine, code: before + code })
  }
  return all
}

/** The text below a second-level heading. @throws {Error} if the page has no such heading */
export function sectionOf(page: string, heading: string): string {
  const section = page.split(/^## /m).find(text => text.startsWith(`${heading}\n`))
  if (section === undefined) throw new Error(`no such heading: ${heading}`)
  return section
}

/** `...` stands for any text, and the width of columns does not matter. */
export function patternOf(line: string): RegExp {
  const literal = (part: string): string => part.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&').replace(/ +/g, ' +')
  return new RegExp(line.trim().split('...').map(literal).join('.*'))
}
