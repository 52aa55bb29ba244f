/** Results of health checks as text. */
import type { Check } from '../commands/cluster/checks.ts'
import { type Paint, paint, printable, type Style, sign } from './terminal.ts'

const VERDICTS: Readonly<Record<Check['verdict'], readonly [Paint, 'done' | 'warning' | 'failed']>> = {
  ok: ['green', 'done'],
  warning: ['yellow', 'warning'],
  failing: ['red', 'failed']
}

export function checksText (checks: readonly Check[], style: Style): string {
  const width = Math.max(...checks.map(({ name }) => name.length)) + 2
  const lines = checks.flatMap(({ name, verdict, found, remedy }) => {
    const [colour, mark] = VERDICTS[verdict]
    const word = paint(style, colour, `${sign(style, mark)} ${verdict.padEnd(8)}`)
    const line = `${word} ${name.padEnd(width)}${printable(found)}`
    return remedy === '' ? [line] : [line, `${' '.repeat(12 + width)}${sign(style, 'arrow')} ${printable(remedy)}`]
  })
  const count = (verdict: Check['verdict']): number => checks.filter(each => each.verdict === verdict).length
  return [...lines, '', `${count('ok')} ok, ${count('warning')} warnings, ${count('failing')} failing`].join('\n')
}
