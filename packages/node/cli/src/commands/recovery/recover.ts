/**
 * `hivemind recover`: continues a cluster that has lost a majority of its voters for good.
 *
 * The agent program makes and applies the plan, on the data directories of stopped agents. This file starts it, and
 * explains the plan: which node continues, which are excluded, and which data may be lost.
 */

import { resolve } from 'node:path'
import { EXIT, shellLine, shellWord } from '@hivemind/base'
import { defineCommand, usageError } from '@hivemind/command'
import { confirm } from '@hivemind/command/input'
import { localActor, runOffline } from '@hivemind/command/local-agent'
import { fields, formatCount, paint, reasonOption, type Style, yesOption } from '@hivemind/command/output'
import { explainRevoked, type ForcedEntry, warnOfCancelled } from '../../agent/restore.ts'
import { adviseRotation } from '../../cluster/voters.ts'

interface Report {
  readonly name: string
  readonly id: string
  readonly cluster: { readonly id: string; readonly name: string }
  readonly epoch: number
  readonly term: number
  readonly firstIndex: number
  readonly lastIndex: number
  readonly lastTerm: number
  readonly commit: number
  readonly chain: string
  readonly voters: readonly string[]
  readonly members: ReadonlyArray<{ readonly id: string; readonly name: string }>
  readonly lastAt: number
  readonly damagedThrough: number | null
}

export const recoverInspect = defineCommand({
  name: 'recover inspect',
  about: 'Show the log and state in the data directory of a stopped agent.',
  details:
    'This changes nothing, and prevents the agent from starting while it runs. On another node, hivemind recover ' +
    'plan accepts the output of -o json instead of a directory.',
  examples: [
    'hivemind recover inspect /var/lib/hivemind',
    'hivemind recover inspect /var/lib/hivemind -o json > b.report.json'
  ],
  operands: [{ name: 'DIR', about: 'Data directory of a stopped agent. The default is --data-dir.', optional: true }],
  isLocal: true,
  options: {},
  async run({ operands: [given] }, context) {
    const directory = resolve(given ?? context.location.dataDir)
    const report = await runOffline<Report>(context, { type: 'recover-inspect', directory })
    const nameOf = (id: string): string => report.members.find(member => member.id === id)?.name ?? id
    context.output.show({
      kind: 'SurvivorReport',
      item: report,
      text: style =>
        fields(style, [
          ['node', `${report.name} (${report.id})`],
          ['cluster', `${report.cluster.name} (${report.cluster.id})`],
          ['epoch', report.epoch],
          ['term', report.term],
          ['log', `${report.firstIndex} to ${report.lastIndex}, last term ${report.lastTerm}`],
          ['committed', `at least up to ${report.commit}`],
          ['last written', report.lastAt === 0 ? '-' : new Date(report.lastAt).toISOString()],
          ['chain', report.chain],
          ['voters', report.voters.map(nameOf).join(', ')],
          [
            'disk',
            report.damagedThrough === null ? 'intact' : `damaged: entries up to ${report.damagedThrough} may be missing`
          ]
        ])
    })
    return EXIT.ok
  }
})

export const recoverPlan = defineCommand({
  name: 'recover plan',
  about: 'Plan the recovery from a lost quorum, and show what may be lost.',
  details:
    'Use this only if a majority of voters is lost for good; if they are only down, start them again. First stop the ' +
    'agents of the survivors that you specify: they become the new voters, even if they did not vote before. Leave ' +
    'the other nodes running: the plan asks them, and lists those with a longer log. This command changes nothing.',
  examples: [
    'hivemind recover plan /var/lib/hivemind',
    'hivemind recover plan /var/lib/hivemind b.report.json',
    'hivemind recover plan ./a ./d -o json'
  ],
  operands: [
    {
      name: 'SURVIVOR',
      about: 'Data directory of a stopped agent, or its report from hivemind recover inspect -o json.',
      many: true
    }
  ],
  isLocal: true,
  options: {},
  async run({ operands }, context) {
    const sources = operands.map(source => resolve(source))
    const found = await runOffline<NamedPlan>(context, { type: 'recover-plan', sources })
    context.output.show({ kind: 'RecoveryPlan', item: found, text: style => planText(found, style) })
    if (context.output.form === 'table') context.progress.hint(nextStep(found, operands))
    return EXIT.ok
  }
})

interface Applied {
  readonly hash: string
  readonly survivor: string
  readonly directory: string
  readonly already: boolean
  readonly written: ForcedEntry | null
}

export const recoverApply = defineCommand({
  name: 'recover apply',
  about: 'Recover the cluster without the lost voters, as planned.',
  details:
    'If any survivor has changed since the plan, nothing is written. Otherwise this adds an entry to the log ' +
    'of one survivor, which starts a new epoch with the new voters. Applying the same plan again does nothing. Start ' +
    'the agents afterwards.',
  examples: [
    'hivemind recover apply /var/lib/hivemind --plan 1f0c8a2b44d09e17 --reason "b and c burnt"',
    'hivemind recover apply ./a ./d --plan 1f0c8a2b44d09e17 --reason drill --yes'
  ],
  operands: [
    {
      name: 'SURVIVOR',
      many: true,
      about: 'The same survivors as in the plan. The survivor whose log is continued must be given as a data directory.'
    }
  ],
  isLocal: true,
  options: {
    plan: {
      kind: 'text',
      value: 'HASH',
      about: 'Hash of the plan from hivemind recover plan, at least 12 digits. Required.'
    },
    reason: reasonOption,
    yes: yesOption
  },
  async run({ options, operands }, context) {
    if (options.plan === undefined || options.plan.length < 12)
      throw usageError('--plan must be the hash from hivemind recover plan, at least 12 digits')
    const sources = operands.map(source => resolve(source))
    await confirm(context, options.yes, 'recover', 'permanently exclude the lost voters and continue without them')
    const request = {
      type: 'recover-apply',
      sources,
      plan: options.plan,
      reason: options.reason ?? '',
      actor: localActor()
    }
    const applied = await runOffline<Applied>(context, request)
    const { survivor, written, already, directory } = applied
    context.output.show({
      kind: 'RecoveryApplied',
      item: applied,
      text: () =>
        already || written === null
          ? `plan ${applied.hash} has already been applied to ${survivor}`
          : `${survivor} continues in epoch ${written.epoch}\nindex ${written.index}  term ${written.term}  epoch ` +
            `${written.epoch}  txid ${written.txid}`
    })
    if (context.output.form !== 'table') return EXIT.ok
    context.progress.hint(
      `next: hivemind agent start --data-dir ${shellWord(directory)}; then the other survivors, and each ` +
        `node that the plan or hivemind status lists, with --peer and the address of ${survivor}`
    )
    warnOfCancelled(context, written?.cancelledTasks ?? [])
    explainRevoked(context, written?.revoked ?? 0, directory)
    adviseRotation(context, 'each excluded voter')
    return EXIT.ok
  }
})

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
  readonly survivor: Named & { readonly lastIndex: number; readonly lastTerm: number }
  readonly epoch: { readonly from: number; readonly to: number }
  readonly lineage: { readonly from: number; readonly to: number }
  readonly term: number
  readonly voters: readonly Named[]
  readonly lost: readonly Named[]
  readonly others: readonly Named[]
  readonly undecided: { readonly from: number; readonly through: number; readonly entries: readonly Entry[] } | null
  readonly dropped: ReadonlyArray<
    Named & { readonly from: number; readonly through: number; readonly entries: readonly Entry[] }
  >
  readonly behind: ReadonlyArray<Named & { readonly lastIndex: number; readonly entries: number }>
  readonly maybeLost: {
    readonly possible: boolean
    readonly after: number
    readonly since: number
    readonly why: string
  }
  readonly compared: readonly string[]
}
interface NamedPlan {
  readonly hash: string
  readonly plan: Plan
  readonly directories: Readonly<Record<string, string>>
  /** What the members without a report have answered; null when they could not be asked. */
  readonly survey: {
    readonly longer: ReadonlyArray<Named & { readonly lastIndex: number }>
    readonly running: readonly string[]
    readonly unreached: readonly string[]
  } | null
  readonly peer: { readonly address: string; readonly wasVoter: boolean }
}

/** Number of entries to show of a list. The JSON output has all of them. */
const SHOWN = 8

/** The whole plan. */
function planText(found: NamedPlan, style: Style): string {
  const { hash, plan } = found
  const { survivor, epoch, maybeLost } = plan
  const nextOf = (id: string): string =>
    id === survivor.id ? 'votes immediately' : 'becomes a voter once it has caught up'
  return [
    fields(style, [
      ['cluster', `${plan.cluster.name} (${plan.cluster.id})`],
      ['continues', `${survivor.name}, last entry ${survivor.lastIndex} of term ${survivor.lastTerm}`],
      ['epoch', `${epoch.from} -> ${epoch.to}`],
      ['voters', plan.voters.map(({ id, name }) => `${name} (${nextOf(id)})`).join(', ')],
      ['excluded', list(plan.lost.map(({ name, id }) => `${name} (${id})`))],
      ['others', othersText(found)]
    ]),
    '',
    paint(style, 'bold', 'Possible data loss'),
    ...[...surveyLines(found), ...lossLines(plan)].map(line => `  ${line}`),
    '',
    paint(
      style,
      maybeLost.possible ? 'yellow' : 'green',
      maybeLost.possible ? 'Stop here if any excluded node may still be running.' : 'No acknowledged write is lost.'
    ),
    `plan ${hash}`
  ].join('\n')
}

/** The command that applies the plan. Only the node that continues can run it, on its own data directory. */
export function nextStep(
  { hash, plan: { survivor, voters }, directories, survey }: Omit<NamedPlan, 'peer'>,
  sources: readonly string[]
): string {
  const options = `--plan ${hash.slice(0, 16)} --reason "..."`
  const [longest] = survey?.longer ?? []
  if (longest !== undefined)
    return (
      `next: stop the agent of ${longest.name}, and plan again with its data directory or its report. To discard its ` +
      `entries instead, run on ${survivor.name}: hivemind recover apply ${shellLine(sources)} ${options}`
    )
  if (directories[survivor.id] !== undefined) return `next: hivemind recover apply ${shellLine(sources)} ${options}`
  const reports = voters.filter(({ id }) => id !== survivor.id).map(({ name }) => `${name}.report.json`)
  const copied =
    reports.length === 0 ? '' : `copy ${reports.join(' and ')} (hivemind recover inspect DIR -o json) there, then `
  return `next, on ${survivor.name}: ${copied}hivemind recover apply ${['DATA_DIR', ...reports].join(' ')} ${options}`
}

function othersText({ plan: { others, survivor }, peer }: NamedPlan): string {
  if (others.length === 0) return '-'
  const how = peer.wasVoter
    ? 'they follow the new voters as long as they keep running'
    : `they do not know ${survivor.name} as a voter; when it runs, run on each: hivemind agent start --peer ${shellWord(peer.address)}`
  return `${list(others.map(({ name }) => name))}: ${how}`
}

/** What the members without a report have, or may have, beyond the log that continues. */
export function surveyLines({
  plan: { survivor, others, maybeLost },
  survey
}: Pick<NamedPlan, 'plan' | 'survey'>): string[] {
  const { longer = [], running = [], unreached = others.map(({ name }) => name) } = survey ?? {}
  const unknown = maybeLost.possible ? unreached : []
  const more = longer.slice(SHOWN).map(({ name }) => name)
  return [
    ...running.map(name => `RUNNING: ${name} answers, and this plan excludes it permanently. List it as a survivor.`),
    ...longer
      .slice(0, SHOWN)
      .map(
        ({ name, lastIndex }, at) =>
          `LONGER LOG: ${name} has ${formatCount(lastIndex - survivor.lastIndex)} committed entries that ${survivor.name} ` +
          `lacks, through entry ${lastIndex}.${at === 0 ? ' List it as a survivor to keep them.' : ''}`
      ),
    ...(more.length === 0 ? [] : [`LONGER LOG: also ${list(more)}.`]),
    ...(unknown.length === 0
      ? []
      : [`Not ${survey === null ? 'asked' : 'reached'}, and may have a longer log: ${list(unknown)}.`]),
    ...(longer.length + unknown.length === 0
      ? []
      : [
          'A member with a longer log drops the extra entries when it follows the new leader, and saves them in ' +
            'archive/*/dropped.ndjson.'
        ])
  ]
}

/** Possible losses, one line each. */
function lossLines({ survivor, undecided, dropped, behind, maybeLost }: Plan): string[] {
  const since = maybeLost.since === 0 ? '' : `, written at ${new Date(maybeLost.since).toISOString()}`
  const why = sentence(maybeLost.why)
  return [
    maybeLost.possible
      ? `MAY BE LOST: writes acknowledged after entry ${maybeLost.after}${since}. ${why} ` +
        'A revocation may be among them, so all access tokens, login links and join tokens become invalid.'
      : why,
    ...(undecided === null
      ? ['All remaining entries are known to be committed.']
      : [
          `KEPT: entries ${range(undecided)} of ${survivor.name} were not known to be committed and will now be ` +
            'committed. Their clients may have received an error with an unknown outcome:',
          ...entryLines(undecided.entries)
        ]),
    ...dropped.flatMap(({ name, entries, ...span }) => [
      `DROPPED: entries ${range(span)}, which only ${name} has. They were never committed:`,
      ...entryLines(entries)
    ]),
    ...behind.map(
      ({ name, lastIndex, entries }) =>
        `${name} ends at entry ${lastIndex} and gets ${formatCount(entries)} entries from ${survivor.name}.`
    )
  ]
}

const list = (words: readonly string[]): string => (words.length === 0 ? '-' : words.join(', '))
const sentence = (text: string): string => `${text.charAt(0).toUpperCase()}${text.slice(1)}.`
const range = ({ from, through }: { readonly from: number; readonly through: number }): string =>
  from === through ? String(from) : `${from} to ${through}`

function entryLines(entries: readonly Entry[]): string[] {
  const rows = entries
    .slice(0, SHOWN)
    .map(({ index, term, type, at, txid }) =>
      [
        `  ${index}`,
        `term ${term}`,
        type,
        ...(at === 0 ? [] : [new Date(at).toISOString()]),
        ...(txid === '' ? [] : [`txid ${txid}`])
      ].join('  ')
    )
  if (entries.length <= SHOWN) return rows
  return [...rows, `  and ${formatCount(entries.length - SHOWN)} more (all with -o json)`]
}
