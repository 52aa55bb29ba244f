/** Shows the answers of roles: one, those of all holders, and streamed ones as they come. */
import type { Reply, RoleAnswerRow, RoleReply, RoleRequest, Written } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import type { Context } from '../context.ts'
import { errorFromProblem, logPositionText, warnIfStale } from '../output/reply.ts'
import type { Result } from '../terminal/output.ts'
import { type AnswerText, isRow, jsonText, type NodeList } from './answer-text.ts'

export const onOption = {
  kind: 'text',
  value: 'NODE',
  about: 'Node to ask, or "all" to ask every holder and label each answer with its node.'
} as const

/** How the role was asked. */
type Asked = Pick<RoleRequest, 'on' | 'reason' | 'dryRun'>

/**
 * The answer of a role as a result. A list is in `items`, and also in `item`, where scripts read it too. An object
 * gains the log position of its write, but its own fields take precedence.
 */
export const answerResult = (
  { kind, item: { answer, written, fromLog }, meta }: Reply<'role-ask'>,
  text: AnswerText
): Result => ({
  kind,
  meta,
  item: isRow(answer) && written !== undefined && !text.isJson ? { ...answer, ...written, ...answer } : answer,
  ...(Array.isArray(answer) && { items: answer }),
  more: { written, fromLog },
  text: style => text.whole(answer, style)
})

export const fromLogNote = (role: string): string => `(the role ${role} does not answer; showing data from the log)`

export async function showAnswer(
  context: Context,
  answer: RoleReply,
  asked: Asked,
  text: AnswerText = jsonText
): Promise<ExitCode> {
  if (answer.type === 'stream') return await showRows(context, answer.rows, asked, text)
  const {
    item: { role, written, fromLog },
    meta
  } = answer.reply
  context.output.show(answerResult(answer.reply, text))
  showOutcome(context, written, asked, text, text.showsProblem?.(answer.reply.item.answer))
  if (fromLog === true) context.progress.hint(fromLogNote(role))
  warnIfStale(context, meta)
  return EXIT.ok
}

/** The last line of a write, as the core's commands print it. */
function showOutcome(
  { output, progress }: Context,
  written: Written | undefined,
  { dryRun, reason }: Asked,
  { isJson }: AnswerText,
  hasProblem = false
): void {
  if (dryRun !== true && written === undefined) {
    if (reason !== undefined) progress.hint('(nothing was written to the log, so the reason is not recorded)')
    return
  }
  if (output.form !== 'table') return
  const verdict = `${hasProblem ? 'see the problems above' : 'valid'} (dry run: nothing was changed)`
  const line = written === undefined ? verdict : logPositionText(output.style, written)
  if (isJson === true) progress.hint(line)
  else output.write(`${line}\n`)
}

/** Print the rows of a streamed answer as they arrive. With `-o json`, collect them into one document. */
async function showRows(
  context: Context,
  rows: AsyncIterable<RoleAnswerRow>,
  asked: Asked,
  text: AnswerText
): Promise<ExitCode> {
  const { output, progress } = context
  const isAll = asked.on === 'all'
  const [items, lists, problems]: [unknown[], NodeList[], HivemindError[]] = [[], [], []]
  let written: Written | undefined
  let count = 0
  for await (const { node, value = null, problem, ...row } of rows) {
    written = row.written ?? written
    if (problem !== undefined) {
      problems.push(new HivemindError(errorFromProblem(problem)))
      if (isAll) progress.failed(`${node}: ${problem.code}: ${problem.detail}`)
      continue
    }
    count++
    const item = isAll ? { node, value } : value
    if (output.form === 'json') items.push(item)
    else if (output.form === 'ndjson') output.write(`${JSON.stringify(item)}\n`)
    else if (isAll && text.table !== undefined && Array.isArray(value)) lists.push({ node, rows: value })
    else output.write(`${isAll ? `${node}: ` : ''}${text.line(value)}\n`)
  }
  if (output.form === 'json') output.show({ kind: 'RoleAnswer', items, more: { written }, text: () => '' })
  if (lists.length > 0) output.write(`${text.table?.(lists.sort(byNode), output.style)}\n`)
  const [problem] = problems
  if (problem === undefined || written !== undefined) showOutcome(context, written, asked, text)
  if (problem === undefined) return EXIT.ok
  if (!isAll || count === 0) throw problem
  return EXIT.partial
}

const byNode = (one: NodeList, other: NodeList): number => (String(one.node) < String(other.node) ? -1 : 1)
