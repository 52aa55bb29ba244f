/**
 * Shows the replies of the agent, once or with `--watch`. It also has the pieces of text and the options that most
 * commands share.
 */
import type { Member, Meta, Problem, Written } from '@hivemind/api'
import { staleText } from '@hivemind/api/health'
import { type ErrorCode, type ErrorDetails, EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, pause } from '../context.ts'
import type { Result } from '../terminal/output.ts'
import { type Paint, paint, type Style } from '../terminal/style.ts'
import { formatDuration } from '../terminal/units.ts'

/** The envelope of any response. */
export type Envelope = { readonly kind: string; readonly meta: Meta } & (
  | { readonly item: unknown }
  | { readonly items: readonly unknown[] }
)

/** Combine a response with its text form. */
export function resultOf(reply: Envelope, text: (style: Style) => string): Result {
  const { kind, meta } = reply
  return 'items' in reply ? { kind, items: reply.items, meta, text } : { kind, item: reply.item, meta, text }
}

/** Show a response, with a warning if it is stale. */
export function showReply(context: Context, reply: Envelope, text: (style: Style) => string): void {
  context.output.show(resultOf(reply, text))
  warnIfStale(context, reply.meta)
}

/** Warn that the data may be out of date. */
export function warnIfStale(context: Context, meta: Meta): void {
  if (meta.stale) context.progress.hint(`(may be out of date: ${staleText(meta, formatDuration(meta.ageMs))})`)
}

/** The log position of a write: `index 812  term 3  epoch 1  txid 9f3c…`. */
export const logPositionText = (
  style: Style,
  written: { readonly index: number; readonly term: number; readonly epoch: number; readonly txid: string }
): string =>
  paint(style, 'dim', `index ${written.index}  term ${written.term}  epoch ${written.epoch}  txid ${written.txid}`)

/**
 * Show the result of a write and its log position.
 *
 * @param already - what to say when the command repeats an earlier one
 */
export function showWritten(
  context: Context,
  reply: Envelope & { readonly item: Written },
  sentence: string,
  already = 'this was done before'
): void {
  const { item } = reply
  context.output.show(
    resultOf(reply, style =>
      item.unchanged === true
        ? `nothing changed: ${already}, at index ${item.index}`
        : item.dryRun === true
          ? 'valid (dry run: nothing was changed)'
          : `${sentence}\n${logPositionText(style, item)}`
    )
  )
}

export const checkOption = { kind: 'flag', about: 'Check the command without changing anything.' } as const

/** The field `dryRun` of a request. It is left out when it is false. */
export const dryRunOf = (dryRun: boolean): { readonly dryRun?: true } => (dryRun ? { dryRun } : {})

/** The error in a problem document. */
export const errorFromProblem = ({
  code,
  detail,
  hint,
  exit,
  status,
  changed,
  retry,
  issue,
  losses
}: Problem): ErrorDetails => ({
  code: code as ErrorCode,
  message: detail,
  hint,
  exit: exit as ExitCode,
  status,
  changed,
  retry,
  ...(issue && { issue }),
  ...(losses && { losses })
})

/** Names and values in two columns. Numbers are printed as commands accept them: `pid 14427`, not `14 427`. */
export function fields(style: Style, rows: ReadonlyArray<readonly [name: string, value: string | number]>): string {
  const width = Math.max(...rows.map(([name]) => name.length)) + 2
  return rows.map(([name, value]) => paint(style, 'bold', name.padEnd(width)) + value).join('\n')
}

/** The condition of a node as a colored word. */
export function conditionWord(
  condition: Member['condition'],
  stopped = false,
  shutOut = false
): { text: string; paint: Paint } {
  if (shutOut) return { text: 'shut out', paint: 'red' }
  if (stopped && condition === 'unreachable') return { text: 'stopped', paint: 'yellow' }
  if (condition === 'self') return { text: 'up (this node)', paint: 'green' }
  if (condition === 'alive') return { text: 'up', paint: 'green' }
  if (condition === 'unknown') return { text: 'unknown', paint: 'dim' }
  return condition === 'suspect' ? { text: 'suspect', paint: 'yellow' } : { text: 'unreachable', paint: 'red' }
}

/** A time: relative on a terminal, RFC 3339 elsewhere. */
export function ageText(style: Style, at: string | null, now = Date.now()): string {
  if (at === null) return '-'
  if (style.width === null) return at
  const ms = now - Date.parse(at)
  return ms < 0 ? `in ${formatDuration(-ms)}` : `${formatDuration(ms)} ago`
}

export const reasonOption = {
  kind: 'text',
  value: 'TEXT',
  about: 'Reason, recorded in the log.'
} as const
export const yesOption = { kind: 'flag', short: 'y', about: 'Skip confirmation.' } as const

/** The reason as a request field, if there is one. */
export const reasonOf = (reason: string | undefined): { readonly reason?: string } =>
  reason === undefined ? {} : { reason }

const POLL_MS = 500

/**
 * Show a result once, or with `-w` until Ctrl-C, even while the agent is unreachable.
 *
 * @param exit - returns the exit code for the latest result
 */
export async function showOrWatch(
  context: Context,
  ask: () => Promise<Result>,
  exit: () => ExitCode = () => EXIT.ok
): Promise<ExitCode> {
  const { globals, output, progress, io } = context
  if (!globals.watch) {
    const shown = await ask()
    output.show(shown)
    if (shown.meta !== undefined) warnIfStale(context, shown.meta as Meta)
    return exit()
  }
  let silent = false
  while (!io.stop.aborted) {
    try {
      output.redraw(await ask())
      silent = false
    } catch (error) {
      if (!(error instanceof HivemindError) || error.details.retry === 'no') throw error
      if (!silent) progress.hint(`(${error.code}: ${error.message}; retrying)`)
      silent = true
    }
    await pause(POLL_MS, io.stop)
  }
  return EXIT.ok
}

export const dryRunOption = {
  kind: 'flag',
  about: 'Show what would happen, without changing anything.'
} as const
