/** What a command may interrupt under law 6, and for how long. Only its own words and its output count. Pure. */
import { deniesChange, type Entry, entriesOf, type History } from './history.ts'

export interface Excuse {
  readonly fromMs: number
  readonly untilMs: number
  readonly covers: (objects: readonly string[]) => boolean
}

/** The object that a command line tells to stop or to start again. To name a whole application is not enough. */
const NAMINGS: ReadonlyArray<readonly [line: RegExp, object: string]> = [
  [/^app restart \S+ (\S+) .*/, '$1'],
  [/^app scale \S+ (\S+)=0 .*/, '$1'],
  [/^app restore (\S+) (?!.*--path).*/, 'the data of $1'],
  [/^(?:volume promote|volume restore|role update) (\S+) .*/, '$1'],
  [/^node drain (\S+) #.*/, 'node $1'],
  [/^agent stop # on (\S+)/, 'node $1']
]

/** A line of progress comes too late to be an announcement. */
const ANNOUNCEMENT = /^warning: .*\b(?:stops?|interrupts|restarts|ends|gives up)\b.*/gm

const mentions = (text: string, object: string): boolean =>
  new RegExp(`\\b${object.replaceAll('.', '\\.')}\\b`).test(text)

const settledAfterMs = (history: History, sinceMs: number): number =>
  history.find(({ type, atMs }) => type === 'settled' && atMs >= sinceMs)?.atMs ?? Infinity

/** After exit code 0 the next request must work, unless the order was to stay down. */
function endMsOf({ line, code, atMs }: Entry<'command'>, history: History): number {
  const scaling = /^(app scale \S+ \S+=)0 /.exec(line)?.[1]
  if (scaling === undefined) return code === 0 && !line.startsWith('agent stop') ? atMs : settledAfterMs(history, atMs)
  const next = entriesOf(history, 'command').find(one => one.atMs > atMs && one.line.startsWith(scaling))
  return next === undefined ? Infinity : endMsOf(next, history)
}

function excuseOf(command: Entry<'command'>, history: History): Excuse {
  const { line, output, startMs } = command
  const named = NAMINGS.flatMap(([pattern, object]) => (pattern.test(line) ? line.replace(pattern, object) : []))
  const announced = output.match(ANNOUNCEMENT)?.join('\n') ?? ''
  return {
    fromMs: startMs,
    untilMs: endMsOf(command, history),
    covers: objects => objects.some(object => named.includes(object) || mentions(announced, object))
  }
}

/** The start of the cluster and each fault excuse everything, until the cluster has settled. */
export const excusesOf = (history: History): readonly Excuse[] => [
  ...[-Infinity, ...entriesOf(history, 'fault').map(({ atMs }) => atMs)].map(fromMs => ({
    fromMs,
    untilMs: settledAfterMs(history, fromMs + 1),
    covers: () => true
  })),
  ...entriesOf(history, 'command')
    .filter(one => !deniesChange(one))
    .map(one => excuseOf(one, history))
]
