/** The answer of `why` as text. */
import type { Cause, Explanation, Story } from '@hivemind/api'
import { withoutQuote } from '@hivemind/base/problems'
import { paint, printable, type Style } from '../terminal/style.ts'
import { clockText, endedLine, placeText, remedyLines, severityText } from './problems.ts'

/** The time zone of this computer; UTC if its setting names none that is known. */
export function localZone(): string {
  const { timeZone = '' } = new Intl.DateTimeFormat().resolvedOptions() as { readonly timeZone?: string }
  return timeZone === '' || timeZone === 'Etc/Unknown' ? 'UTC' : timeZone
}

interface LogLine {
  readonly replica: string
  readonly text: string
}

/** What the agent knows, and the errors in the logs of a failing application. */
export type Answer = Explanation & { readonly logged?: readonly LogLine[] }

const ABSENT = new Map([
  ['node', 'not a member'],
  ['role', 'not enabled'],
  ['secret', 'not set']
])

/** Of several objects with one name, those that fail come first. */
export const explanationsText = (all: readonly Answer[], style: Style): string =>
  all
    .toSorted((one, other) => Number(isFailing(other)) - Number(isFailing(one)))
    .map(one => explanationText(one, style))
    .join('\n\n')

const isFailing = ({ causes = [] }: Explanation): boolean => causes.some(({ severity }) => severity !== 'info')

export function explanationText(explanation: Answer, style: Style): string {
  const { object, exists, causes = [], logged = [], leads = [], stories, ended = [], notes } = explanation
  const paragraphs = [
    causeLines(causes, logged, style),
    [...[...leads, ...stories].flatMap(story => storyLines(story, style)), ...notes.map(note => printable(note))],
    ended.length === 0 ? [] : ['Problems that have ended:', ...ended.map(one => endedLine(one, style))]
  ]
    .filter(lines => lines.length > 0)
    .map(lines => lines.map(line => `\n  ${line}`).join(''))
  const absence = exists ? '' : ` (${ABSENT.get(object.split('/')[0] ?? '') ?? 'gone'})`
  return paint(style, 'bold', printable(object)) + absence + paragraphs.join('\n')
}

function causeLine(one: Cause, style: Style): string {
  const { object, cause, since, nodes = [], nodeCount = 0 } = one
  const line = `${severityText(one, style)}  ${printable(`${object}: ${cause}`)}`
  if (since === undefined) return line
  const place = nodeCount === 0 ? '' : `, seen ${printable(placeText({ nodes, nodeCount }))}`
  return `${line} ${paint(style, 'dim', `(since ${clockText(since)}${place})`)}`
}

/** A line for each cause. The logged lines, the chain of dependencies and the remedy are about the first. */
function causeLines(causes: readonly Cause[], logged: readonly LogLine[], style: Style): readonly string[] {
  const [first, ...others] = causes
  if (first === undefined) return []
  const isEffect = ({ object }: Cause): boolean => first.path.slice(0, -1).includes(object)
  const between = first.path.slice(1, -1).join(', ')
  return [
    causeLine(first, style),
    ...logged.map(({ replica, text }) => printable(`${replica} logs: ${text}`)),
    ...others
      .map(one => (isEffect(one) ? { ...one, cause: withoutQuote(one.cause, first.cause) } : one))
      .map(one => causeLine(one, style)),
    ...(between === '' ? [] : [printable(`It depends on ${first.object} through ${between}.`)]),
    ...remedyLines(first, style)
  ]
}

const storyLines = ({ steps }: Story, style: Style): readonly string[] =>
  steps.map(
    ({ text, index }, at) => `${at === 0 ? '' : '  '}${printable(text)} ${paint(style, 'dim', `(entry ${index})`)}`
  )
