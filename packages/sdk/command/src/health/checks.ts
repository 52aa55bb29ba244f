/** The result of a health check, and how `doctor`, `role doctor` and `join --explain` print a list of them. */
import { remedyText, type Step } from '@hivemind/base'
import { type Paint, paint, printable, type Style, sign } from '../terminal/style.ts'
import { remedyLines } from './problems.ts'

export type Verdict = 'ok' | 'warning' | 'failing'
export interface Check {
  readonly scope: 'local' | 'cluster' | 'peer'
  /** host:port of the peer, in a check of a peer. */
  readonly peer?: string
  readonly name: string
  readonly verdict: Verdict
  readonly found: string
  readonly remedy: string
  readonly steps?: readonly Step[]
}

export type CheckRow = readonly [name: string, verdict: Verdict, found: string, remedy?: string | readonly Step[]]

export function check(scope: Check['scope'], [name, verdict, found, remedy = '']: CheckRow): Check {
  const advice = typeof remedy === 'string' ? { remedy } : { remedy: remedyText(remedy), steps: remedy }
  return { scope, name, verdict, found, ...(verdict === 'ok' ? { remedy: '' } : advice) }
}

const VERDICTS: Readonly<Record<Check['verdict'], readonly [Paint, 'done' | 'warning' | 'failed']>> = {
  ok: ['green', 'done'],
  warning: ['yellow', 'warning'],
  failing: ['red', 'failed']
}

export function checksText(checks: readonly Check[], style: Style): string {
  const width = Math.max(...checks.map(({ name }) => name.length)) + 2
  const lines = checks.flatMap(({ name, verdict, found, remedy, steps }) => {
    const [colour, mark] = VERDICTS[verdict]
    const word = paint(style, colour, `${sign(style, mark)} ${verdict.padEnd(8)}`)
    const line = `${word} ${name.padEnd(width)}${printable(found)}`
    const advice = remedy === '' ? [] : remedyLines({ remedy, steps }, style)
    return [line, ...advice.map(text => ' '.repeat(12 + width) + text)]
  })
  const count = (verdict: Check['verdict']): number => checks.filter(each => each.verdict === verdict).length
  return [...lines, '', `${count('ok')} ok, ${count('warning')} warnings, ${count('failing')} failing`].join('\n')
}
