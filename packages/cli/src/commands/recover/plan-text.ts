/** The text form of a recovery plan: who continues, who is excluded, and which data may be lost. */

import { fields } from '../../output/reply.ts'
import { paint, type Style } from '../../output/terminal.ts'
import { formatCount } from '../../output/units.ts'

interface Named {
  readonly id: string
  readonly name: string
}
interface Entry {
  readonly index: number
  readonly term: number
  readonly type: string
  readonly at: number
  readonly txid: string
}

/** A recovery plan, made in `@hivemind/kernel`. */
export interface Plan {
  readonly cluster: Named
  readonly survivor: Named & { readonly lastIndex: number, readonly lastTerm: number }
  readonly epoch: { readonly from: number, readonly to: number }
  readonly lineage: { readonly from: number, readonly to: number }
  readonly term: number
  readonly voters: readonly Named[]
  readonly lost: readonly Named[]
  readonly others: readonly Named[]
  readonly undecided: { readonly from: number, readonly through: number, readonly entries: readonly Entry[] } | null
  readonly dropped: ReadonlyArray<
    Named & { readonly from: number, readonly through: number, readonly entries: readonly Entry[] }
  >
  readonly behind: ReadonlyArray<Named & { readonly lastIndex: number, readonly entries: number }>
  readonly maybeLost: {
    readonly possible: boolean
    readonly after: number
    readonly since: number
    readonly why: string
  }
  readonly compared: readonly string[]
}
export interface NamedPlan {
  readonly hash: string
  readonly plan: Plan
  readonly directories: Readonly<Record<string, string>>
}

/** Number of entries to show of a list. The JSON output has all of them. */
const SHOWN = 8

/** The whole plan. */
export function planText ({ hash, plan }: NamedPlan, style: Style): string {
  const { survivor, epoch, maybeLost } = plan
  const nextOf = (id: string): string => id === survivor.id ? 'votes immediately' : 'votes when it has caught up'
  return [
    fields(style, [
      ['cluster', `${plan.cluster.name} (${plan.cluster.id})`],
      ['continues', `${survivor.name}, last entry ${survivor.lastIndex} of term ${survivor.lastTerm}`],
      ['epoch', `${epoch.from} -> ${epoch.to}`],
      ['voters', plan.voters.map(({ id, name }) => `${name} (${nextOf(id)})`).join(', ')],
      ['excluded', list(plan.lost.map(({ name, id }) => `${name} (${id})`))],
      ['others', othersText(plan)]
    ]),
    '',
    paint(style, 'bold', 'Possible data loss'),
    ...lossLines(plan).map(line => `  ${line}`),
    '',
    paint(style, maybeLost.possible ? 'yellow' : 'green', maybeLost.possible
      ? 'Stop here if any excluded node may still be running.'
      : 'No acknowledged write is lost.'),
    `plan ${hash}`
  ].join('\n')
}

/** The command that applies the plan. Only the node that continues can run it, on its own data directory. */
export function nextStep (
  { hash, plan: { survivor, voters }, directories }: NamedPlan,
  sources: readonly string[]
): string {
  const options = `--plan ${hash.slice(0, 16)} --reason "..."`
  if (directories[survivor.id] !== undefined) return `next: hivemind recover apply ${sources.join(' ')} ${options}`
  const reports = voters.filter(({ id }) => id !== survivor.id).map(({ name }) => `${name}.report.json`)
  const copied = reports.length === 0 ? '' : `copy ${reports.join(' and ')} (hivemind recover inspect DIR -o json) there, ` +
    'then '
  return `next, on ${survivor.name}: ${copied}hivemind recover apply ${['DATA_DIR', ...reports].join(' ')} ${options}`
}

const othersText = ({ others }: Plan): string =>
  others.length === 0 ? '-' : `${list(others.map(({ name }) => name))}: they follow the new voters while they run`

/** Possible losses, one line each. */
export function lossLines ({ survivor, undecided, dropped, behind, maybeLost }: Plan): string[] {
  const since = maybeLost.since === 0 ? '' : `, written at ${new Date(maybeLost.since).toISOString()}`
  const why = sentence(maybeLost.why)
  return [
    maybeLost.possible
      ? `MAY BE LOST: writes acknowledged after entry ${maybeLost.after}${since}. ${why} ` +
        'A revocation may be among them, so all access tokens, login links and join tokens end.'
      : why,
    ...(undecided === null
      ? ['All remaining entries are known to be committed.']
      : [
          `KEPT: entries ${range(undecided)} of ${survivor.name} were not known to be committed and now become so. ` +
            'Their clients may have received an error with an unknown outcome:',
          ...entryLines(undecided.entries)
        ]),
    ...dropped.flatMap(({ name, entries, ...span }) => [
      `DROPPED: entries ${range(span)}, which only ${name} has. They were never committed:`,
      ...entryLines(entries)
    ]),
    ...behind.map(({ name, lastIndex, entries }) =>
      `${name} ends at entry ${lastIndex} and gets ${formatCount(entries)} entries from ${survivor.name}.`)
  ]
}

const list = (words: readonly string[]): string => words.length === 0 ? '-' : words.join(', ')
const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`
const range = ({ from, through }: { readonly from: number, readonly through: number }): string =>
  from === through ? String(from) : `${from} to ${through}`

function entryLines (entries: readonly Entry[]): string[] {
  const rows = entries.slice(0, SHOWN).map(({ index, term, type, at, txid }) => [
    `  ${index}`, `term ${term}`, type, ...(at === 0 ? [] : [new Date(at).toISOString()]),
    ...(txid === '' ? [] : [`txid ${txid}`])
  ].join('  '))
  if (entries.length <= SHOWN) return rows
  return [...rows, `  and ${formatCount(entries.length - SHOWN)} more (all with -o json)`]
}
