/** `hivemind service list`. */

import type { Client } from '@hivemind/api'
import { EXIT, HivemindError, parseSelector, selects } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { ageText, emptyText, type Paint, renderTable, showOrWatch } from '@hivemind/command/output'
import type { ServiceList } from '@hivemind/command/roles'

const PAINTS: Readonly<Record<string, Paint>> = { passing: 'green', failing: 'red', unknown: 'yellow' }

export const serviceList = defineCommand({
  name: 'service list',
  about: 'List the services of this node and of all applications and guests, with their health.',
  examples: [
    'hivemind service list',
    'hivemind service list --on all -w',
    'hivemind service list -l primary,health!=passing'
  ],
  operands: [],
  options: {
    selector: { ...selectorOption, about: 'Filter by tags, name, protocol or health, such as primary,health!=passing.' },
    on: { kind: 'text', value: 'NODE', about: 'List only those of this node, or those of all.' }
  },
  watches: true,
  async run ({ options: { selector, on } }, context) {
    const client = await context.client()
    let silent: readonly string[] = []
    return await showOrWatch(context, async () => {
      const { reply, services, problems, isComplete } = await readServices(client, selector, on)
      if (!isComplete && !context.globals.watch) context.progress.hint('(only a voter knows those of all guests)')
      for (const problem of problems.filter(one => !silent.includes(one))) context.progress.failed(problem)
      silent = problems
      const hasNodes = on === 'all' || services.some(row => 'instance' in row)
      const named = <Cell>(cell: Cell): Cell[] => hasNodes ? [cell] : []
      return {
        ...reply, item: { services }, items: services, text: style => renderTable({
          columns: [
            ...named({ title: 'NODE' }), { title: 'SERVICE' }, { title: 'PORT', right: true }, { title: 'ADDRESS' },
            { title: 'TAGS' }, { title: 'CHECK', cut: true }, { title: 'HEALTH' }, { title: 'SINCE' },
            { title: 'REASON', cut: true }
          ],
          rows: services.map(({ node, service, health }) => [
            ...named(node), service.name, `${service.port}/${service.protocol}`, service.address ?? '-',
            service.tags.join(',') || '-', 'check' in service ? checkText(service.check) : '-',
            { text: health.state, paint: PAINTS[health.state] ?? null },
            'since' in health ? ageText(style, new Date(health.since).toISOString()) : '-', health.reason
          ]),
          empty: emptyText('no services', { selector }, 'register one with: hivemind service register NAME --port PORT')
        }, style)
      }
    }, () => silent.length > 0 ? EXIT.partial : EXIT.ok)
  }
})

/** The registered services, and then those of guests, which need no role `host`. */
async function readServices (client: Client, selector: string | undefined, on: string | undefined) {
  const offered = await client.call('service-list').catch((error: unknown) => {
    if (error instanceof HivemindError && error.details.status === 404) return null // An agent of release 0.1.2.
    throw error
  })
  const ofGuests = offered?.items
    .filter(({ instance, node }) => instance !== undefined && [undefined, 'all', node].includes(on)) ?? []
  const registered = await readRegistered(client, selector, on).catch((error: unknown) => {
    const lacksRole = error instanceof HivemindError && error.code === 'HIVE_ROLE_ELSEWHERE'
    if (!lacksRole || offered === null || ofGuests.length === 0) throw error
    return { reply: { kind: 'RoleAnswer', meta: offered.meta }, services: [], problems: [] }
  })
  const terms = parseSelector(selector)
  const chosen = ofGuests
    .filter(({ service: name, protocol, health, tags }) =>
      selects(terms, { ...Object.fromEntries(tags.map(tag => [tag, ''])), name, protocol, health }))
    .sort((one, other) => one.service.localeCompare(other.service) || one.node.localeCompare(other.node))
    .map(({ node, instance, service: name, port, protocol, address, tags, health: state, reason }) =>
      ({ node, instance, service: { name, port, protocol, address, tags }, health: { state, reason } }))
  return { ...registered, services: [...registered.services, ...chosen], isComplete: offered?.complete !== false }
}

/** The services of each node that answers, and why the others do not. */
async function readRegistered (client: Client, selector: string | undefined, on: string | undefined) {
  const query = { input: JSON.stringify({ selector }), on }
  const { kind, meta, item } = await client.call('role-look', { params: { name: 'host', ask: 'list' }, query })
  const answers = (item.answers ?? [{ node: item.node ?? '', value: item.answer }])
    .toSorted((one, other) => one.node < other.node ? -1 : 1)
  return {
    reply: { kind, meta },
    services: answers.flatMap(({ node, value }) =>
      (value as unknown as ServiceList | undefined)?.services.map(row => ({ node, ...row })) ?? []),
    problems: answers.flatMap(({ node, problem }) => problem === undefined ? [] : [`${node}: ${problem.detail}`])
  }
}

function checkText (check: ServiceList['services'][number]['service']['check']): string {
  switch (check?.type) {
    case undefined: return '-'
    case 'http': return [check.url, ...check.headers ?? []].join(', ')
    case 'tcp': return `tcp:${check.host ?? '127.0.0.1'}:${check.port}`
    case 'script': return check.argv.join(' ')
  }
}
