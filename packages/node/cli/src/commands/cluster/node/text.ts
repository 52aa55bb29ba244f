/**
 * Nodes as text: the table of `node list`, the tree of `node tree`, and the facts about a host in `node show`. The
 * facts come from the node itself and are not trusted, so each is escaped.
 */
import type { HostFacts, Member, Resource, Seen } from '@hivemind/api'
import { formatSize } from '@hivemind/base'
import { ageText, conditionWord, emptyText, paint, printable, renderTable, type Style } from '@hivemind/command/output'
import { membershipText } from '../../../cluster/voters.ts'
import { rolesText } from '../../../terminal/roles-text.ts'

/** The table of nodes. */
export const nodeTable = (members: readonly Member[], style: Style, selector?: string): string =>
  renderTable(
    {
      columns: [
        { title: 'NAME' },
        { title: 'STATE' },
        { title: 'MEMBERSHIP' },
        { title: 'ROLES' },
        { title: 'TAGS' },
        { title: 'ADDRESS' },
        { title: 'VERSION' },
        { title: 'JOINED', cut: true },
        { title: 'ID' }
      ],
      rows: members.map(member => [
        member.name,
        nodeState(member),
        membershipText(member),
        rolesText(member),
        tagsText(member.tags),
        member.addresses.join(','),
        member.version,
        `${ageText(style, member.joinedAt)}, epoch ${member.joinedEpoch}`,
        member.id
      ]),
      empty: emptyText('no nodes', { selector })
    },
    style
  )

/** The state of a node, such as `up` or `up, draining`. */
export function nodeState({
  condition,
  stopped,
  shutOut,
  draining,
  preparing,
  leaving
}: Member): ReturnType<typeof conditionWord> {
  const word = conditionWord(condition, stopped, shutOut)
  const phases = leaving ? ['leaving'] : [...(preparing ? ['preparing'] : []), ...(draining ? ['draining'] : [])]
  return phases.length === 0 ? word : { text: [word.text, ...phases].join(', '), paint: 'yellow' }
}

/** `zone=ams,ssd`, or a dash. */
export const tagsText = (tags: Member['tags'] = {}): string =>
  Object.entries(tags)
    .map(([tag, value]) => (value === '' ? tag : `${tag}=${value}`))
    .join(',') || '-'

interface Branch {
  readonly line: string
  readonly above: string
  readonly id: string
}

/** Selected nodes and resources, with all their parents. */
export function withParents(
  chosen: ReadonlySet<string>,
  members: readonly Member[],
  resources: readonly Resource[]
): readonly [members: readonly Member[], resources: readonly Resource[]] {
  const above = new Map(resources.map(({ id, parent }) => [id, parent]))
  const kept = new Set<string>()
  for (let id of chosen) for (; id !== '' && !kept.has(id); id = above.get(id) ?? '') kept.add(id)
  const isKept = ({ id }: { readonly id: string }): boolean => kept.has(id)
  return [members.filter(isKept), resources.filter(isKept)]
}

/** Nodes with their resources first, then resources without a parent. */
export function treeText(style: Style, members: readonly Member[], resources: readonly Resource[]): string {
  const machines = members.map(({ id, name, condition, stopped, shutOut }): Branch => {
    const state = conditionWord(condition, stopped, shutOut)
    return { id, above: '', line: `${printable(name)}  ${paint(style, state.paint, state.text)}` }
  })
  const others = resources.map(({ id, kind, name, keys, tags, parent }): Branch => {
    const marks = [...Object.entries(tags).map(([tag, value]) => (value === '' ? tag : `${tag}=${value}`)), ...keys]
    return { id, above: parent, line: [`${kind}/${name}`, paint(style, 'dim', marks.join(' '))].join('  ').trimEnd() }
  })
  const known = new Set([...machines, ...others].map(({ id }) => id))
  const below = Map.groupBy([...machines, ...others], ({ above }) => (known.has(above) ? above : ''))
  const lines: string[] = []
  // A stack instead of recursion, because a tree can be deep. The log rejects cycles.
  const stack = [...(below.get('') ?? [])].reverse().map(branch => ({ branch, depth: 0 }))
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { branch, depth } = next
    lines.push('  '.repeat(depth) + branch.line)
    for (const one of [...(below.get(branch.id) ?? [])].reverse()) stack.push({ branch: one, depth: depth + 1 })
  }
  return lines.join('\n') || 'no nodes'
}

type Row = readonly [name: string, value: string]

/** Maximum rows of a list. The JSON output has all of them. */
const ROWS_MAX = 16

export function factRows(style: Style, facts: HostFacts | null): readonly Row[] {
  if (facts === null) return [['facts', 'unknown: none received since this agent started']]
  const { at, host, os, cpu, memory, disks, filesystems, interfaces, agent } = facts
  return [
    ['facts', `updated ${ageText(style, at)}`],
    ...row('fqdn', host, ({ fqdn }) => fqdn),
    ...row('platform', host, platformText),
    ...row('OS', os, ({ name, kernel, architecture }) => `${name}, kernel ${kernel}, ${architecture}`),
    ...row(
      'CPU',
      cpu,
      ({ model, threads, usable }) =>
        `${threads} x ${model === '' ? 'unknown' : model}${usable === threads ? '' : `, ${usable} usable`}`
    ),
    ...row('memory', memory, memoryText),
    ...rows(
      'disk',
      disks,
      ({ name, bytes, rotational, model }) =>
        `${name}  ${formatSize(bytes)}  ${rotational ? 'HDD' : 'SSD'}${model === '' ? '' : `  ${model}`}`
    ),
    ...rows(
      'file system',
      filesystems,
      ({ mount, bytes, type, device }) => `${mount}  ${formatSize(bytes)}  ${type}  ${device}`
    ),
    ...rows('interface', interfaces, ({ name, mac, addresses }) => `${name}  ${mac}  ${addresses.join(', ')}`),
    ...row(
      'agent',
      agent,
      ({ version, nodeVersion, startedAt }) =>
        `hivemind ${version}, Node ${nodeVersion}, started ${ageText(style, startedAt)}`
    )
  ]
}

/** What roles on the node observe of resources. */
export const seenRows = (style: Style, seen: readonly Seen[]): readonly Row[] =>
  rows(
    'observes',
    seen,
    ({ resource, role, at, value }) => `${resource}  ${JSON.stringify(value)}  role ${role}, ${ageText(style, at)}`
  )

function row<Fact>(name: string, fact: Fact | null, text: (fact: Fact) => string | null): readonly Row[] {
  const found = fact === null ? null : text(fact)
  return found === null ? [] : [[name, printable(found)]]
}

/** One row for each item, with the name in front of the first. */
function rows<Fact>(name: string, facts: readonly Fact[] | null, text: (fact: Fact) => string): readonly Row[] {
  const shown = (facts ?? []).slice(0, ROWS_MAX).map((fact, at): Row => [at === 0 ? name : '', printable(text(fact))])
  const more = (facts ?? []).length - shown.length
  return more > 0 ? [...shown, ['', `and ${more} more`]] : shown
}

function platformText({ virtualisation, container, vendor, product }: NonNullable<HostFacts['host']>): string {
  const model = [vendor, product].filter(one => one !== null).join(' ')
  const kind = virtualisation === null ? 'bare metal' : `virtual (${virtualisation})`
  return [kind, ...(container === null ? [] : [`in ${container}`]), ...(model === '' ? [] : [model])].join(', ')
}

function memoryText({ totalBytes, swapBytes, limitBytes }: NonNullable<HostFacts['memory']>): string {
  const limit = limitBytes === null ? '' : `, limited to ${formatSize(limitBytes)}`
  return `${formatSize(totalBytes)}${limit}, swap ${formatSize(swapBytes)}`
}
