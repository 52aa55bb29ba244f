/** The plan of a configuration, and the outcome of applying it, as text and as JSON. Pure. */
import type { Change } from '@hivemind/command/configuration'
import { paint, printable, type Result, type Style } from '@hivemind/command/output'
import { fieldsOf } from './changes.ts'
import { type Step, titleOf } from './plan.ts'

export interface Summary {
  readonly source: string | undefined
  readonly steps: readonly Step[]
  readonly unchanged: number
  /** What `--prune` would remove. */
  readonly prunable: readonly Change[]
  readonly missingSecrets: readonly string[]
}

const ACTIONS = {
  create: { sign: '+', color: 'green', done: 'created' },
  change: { sign: '~', color: 'yellow', done: 'changed' },
  remove: { sign: '-', color: 'red', done: 'removed' }
} as const
type Action = keyof typeof ACTIONS

/** How many names the note about `--prune` lists. */
const NAMED_MAX = 10

export const actionOf = ({ wanted, present }: Change): Action =>
  wanted === undefined ? 'remove' : present === undefined ? 'create' : 'change'

const nameOf = ({ section, key }: Change) => ({ section: section.path.join('.'), name: key })

export function resultOf(summary: Summary, text: (summary: Summary, style: Style) => readonly string[]): Result {
  const { source = null, steps, unchanged, prunable, missingSecrets } = summary
  const changes = steps.map(({ change, state, notes, losses }) => ({
    action: actionOf(change),
    ...nameOf(change),
    fields: fieldsOf(change),
    state,
    notes,
    ...(losses && { losses: [...new Set(losses.map(one => (typeof one === 'string' ? one : one.text)))] })
  }))
  const item = { source, changes, unchanged, prunable: prunable.map(nameOf), missingSecrets }
  return { kind: 'ConfigurationPlan', item, text: style => text(summary, style).join('\n') }
}

const headOf = (change: Change, style: Style): string => {
  const { sign, color } = ACTIONS[actionOf(change)]
  return paint(style, color, printable(`${sign} ${titleOf(change)}`))
}

const valueText = (value: unknown): string => (value === undefined ? '(default)' : JSON.stringify(value))

function countsOf(steps: readonly Step[], word: (action: Action) => string): string {
  const groups = Object.groupBy(steps, ({ change }) => actionOf(change))
  return (Object.keys(ACTIONS) as Action[]).map(action => `${groups[action]?.length ?? 0} ${word(action)}`).join(', ')
}

export function planLines({ steps, unchanged, prunable, missingSecrets }: Summary, style: Style): readonly string[] {
  const names =
    prunable.slice(0, NAMED_MAX).map(titleOf).join(', ') +
    (prunable.length > NAMED_MAX ? ` and ${prunable.length - NAMED_MAX} more` : '')
  return [
    ...steps.flatMap(({ change, notes }) => [
      headOf(change, style),
      ...fieldsOf(change).map(({ field, from, to }) =>
        printable(`    ${field}: ${valueText(from)} -> ${valueText(to)}`)
      ),
      ...notes.map(note => paint(style, 'dim', printable(`    (${note})`)))
    ]),
    steps.length === 0
      ? `nothing to change; ${unchanged} unchanged`
      : `${countsOf(steps, action => `to ${action}`)}; ${unchanged} unchanged`,
    ...(prunable.length === 0 ? [] : [printable(`--prune would remove: ${names}`)]),
    ...missingSecrets.map(name => paint(style, 'yellow', `the secret ${name} is missing: hivemind secret set ${name}`))
  ]
}

/** The counts after `apply`. If only a part was applied, each change that was made or is waiting gets a line. */
export function outcomeLines({ steps }: Summary, style: Style): readonly string[] {
  const done = steps.filter(({ state }) => state === 'done')
  const counts = countsOf(done, action => ACTIONS[action].done)
  if (done.length === steps.length) return steps.length === 0 ? [] : [counts]
  const waiting = steps.filter(({ state }) => state === 'waiting')
  return [
    ...done.map(({ change }) => `done: ${headOf(change, style)}`),
    ...waiting.map(({ change, notes }) => `not done: ${headOf(change, style)} (${printable(notes.join('; '))})`),
    `${counts}; ${steps.length - done.length} not done`
  ]
}
