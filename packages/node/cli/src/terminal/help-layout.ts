/** Rows, columns and line breaks of help texts. It imports no command, so that `hivemind-lite` stays small. */
import type { OptionRow, OptionTable } from '@hivemind/command'

/** What an option does, with its choices unless the text names them. */
export function aboutOption({ about, choices = [], repeats }: OptionRow): string {
  const listed = choices.every(choice => about.includes(choice)) ? '' : ` One of: ${choices.join(', ')}.`
  return `${about}${listed}${repeats === undefined ? '' : ' May be repeated.'}`
}

/** `-o, --output FORM` and what it does, one row each. */
export function optionRows(table: OptionTable): Array<readonly [flag: string, about: string]> {
  return Object.entries(table).map(([name, row]) => {
    const short = row.short === undefined ? '    ' : `-${row.short}, `
    const value = row.kind === 'flag' ? '' : ` ${row.value ?? 'VALUE'}`
    const byDefault = row.default === undefined ? '' : ` [default: ${row.default}]`
    return [`${short}--${name}${value}`, aboutOption(row) + byDefault]
  })
}

export const WIDTH = 96

/** Two columns: names and their descriptions. */
export function columns(rows: ReadonlyArray<readonly [string, string]>): string {
  const left = Math.min(26, Math.max(...rows.map(([name]) => name.length))) + 2
  return rows
    .map(([name, about]) => {
      const lines = wrap(about, WIDTH - left - 2)
      const first = name.length > left - 2 ? `  ${name}\n  ${' '.repeat(left)}` : `  ${name.padEnd(left)}`
      return `${first}${lines.join(`\n  ${' '.repeat(left)}`)}`
    })
    .join('\n')
}

/** Break a text into lines of at most `width` characters. */
export function wrap(text: string, width: number): string[] {
  const lines: string[] = []
  let line = ''
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line)
      line = word
    } else line = line === '' ? word : `${line} ${word}`
  }
  return [...lines, line]
}
