/** Facts about the host of a node as text. All values come from that node and are not trusted. */
import type { HostFacts, Seen } from '@hivemind/api'
import { formatSize } from '@hivemind/base'
import { ageText, printable, type Style } from '@hivemind/command/output'

type Row = readonly [name: string, value: string]

/** Maximum rows of a list. The JSON output has all of them. */
const ROWS_MAX = 16

export function factRows (style: Style, facts: HostFacts | null): readonly Row[] {
  if (facts === null) return [['facts', 'unknown: none received since this agent started']]
  const { at, host, os, cpu, memory, disks, filesystems, interfaces, agent } = facts
  return [
    ['facts', `updated ${ageText(style, at)}`],
    ...row('fqdn', host, ({ fqdn }) => fqdn),
    ...row('platform', host, platformText),
    ...row('OS', os, ({ name, kernel, architecture }) => `${name}, kernel ${kernel}, ${architecture}`),
    ...row('CPU', cpu, ({ model, threads, usable }) =>
      `${threads} x ${model === '' ? 'unknown' : model}${usable === threads ? '' : `, ${usable} usable`}`),
    ...row('memory', memory, memoryText),
    ...rows('disk', disks, ({ name, bytes, rotational, model }) =>
      `${name}  ${formatSize(bytes)}  ${rotational ? 'HDD' : 'SSD'}${model === '' ? '' : `  ${model}`}`),
    ...rows('file system', filesystems, ({ mount, bytes, type, device }) =>
      `${mount}  ${formatSize(bytes)}  ${type}  ${device}`),
    ...rows('interface', interfaces, ({ name, mac, addresses }) => `${name}  ${mac}  ${addresses.join(', ')}`),
    ...row('agent', agent, ({ version, nodeVersion, startedAt }) =>
      `hivemind ${version}, Node ${nodeVersion}, started ${ageText(style, startedAt)}`)
  ]
}

/** What roles on the node observe of resources. */
export const seenRows = (style: Style, seen: readonly Seen[]): readonly Row[] =>
  rows('observes', seen, ({ resource, role, at, value }) =>
    `${resource}  ${JSON.stringify(value)}  role ${role}, ${ageText(style, at)}`)

function row<Fact> (name: string, fact: Fact | null, text: (fact: Fact) => string | null): readonly Row[] {
  const found = fact === null ? null : text(fact)
  return found === null ? [] : [[name, printable(found)]]
}

/** One row for each item, with the name in front of the first. */
function rows<Fact> (name: string, facts: readonly Fact[] | null, text: (fact: Fact) => string): readonly Row[] {
  const shown = (facts ?? []).slice(0, ROWS_MAX).map((fact, at): Row => [at === 0 ? name : '', printable(text(fact))])
  const more = (facts ?? []).length - shown.length
  return more > 0 ? [...shown, ['', `and ${more} more`]] : shown
}

function platformText ({ virtualisation, container, vendor, product }: NonNullable<HostFacts['host']>): string {
  const model = [vendor, product].filter(one => one !== null).join(' ')
  const kind = virtualisation === null ? 'bare metal' : `virtual (${virtualisation})`
  return [kind, ...container === null ? [] : [`in ${container}`], ...model === '' ? [] : [model]].join(', ')
}

function memoryText ({ totalBytes, swapBytes, limitBytes }: NonNullable<HostFacts['memory']>): string {
  const limit = limitBytes === null ? '' : `, limited to ${formatSize(limitBytes)}`
  return `${formatSize(totalBytes)}${limit}, swap ${formatSize(swapBytes)}`
}
