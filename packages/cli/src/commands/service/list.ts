/** `hivemind service list`. */

import type { Client } from '@hivemind/api'
import { EXIT } from '@hivemind/base'
import type { ServiceList } from '../../agent/role-queries.ts'
import { defineCommand } from '../../framework/command.ts'
import { selectorOption } from '../../framework/resource-options.ts'
import { ageText } from '../../output/reply.ts'
import { emptyText, renderTable } from '../../output/table.ts'
import type { Paint } from '../../output/terminal.ts'
import { showOrWatch } from '../../output/watch.ts'

const PAINTS: Readonly<Record<string, Paint>> = { passing: 'green', failing: 'red', unknown: 'yellow' }

export const serviceList = defineCommand({
  name: 'service list',
  about: 'List the services of this node and their health.',
  examples: [
    'hivemind service list',
    'hivemind service list --on all -w',
    'hivemind service list -l primary,health!=passing'
  ],
  operands: [],
  options: {
    selector: { ...selectorOption, about: 'Filter by tags, name, protocol or health, such as primary,health!=passing.' },
    on: { kind: 'text', value: 'NODE', about: 'List those of this node instead, or of all.' }
  },
  watches: true,
  async run ({ options: { selector, on } }, context) {
    const client = await context.client()
    let silent: readonly string[] = []
    return await showOrWatch(context, async () => {
      const { reply, services, problems } = await readServices(client, selector, on)
      for (const problem of problems.filter(one => !silent.includes(one))) context.progress.failed(problem)
      silent = problems
      const named = <Cell>(cell: Cell): Cell[] => on === 'all' ? [cell] : []
      return {
        ...reply, item: { services }, items: services, text: style => renderTable({
          columns: [
            ...named({ title: 'NODE' }), { title: 'SERVICE' }, { title: 'PORT', right: true }, { title: 'ADDRESS' },
            { title: 'TAGS' }, { title: 'CHECK', cut: true }, { title: 'HEALTH' }, { title: 'SINCE' },
            { title: 'REASON', cut: true }
          ],
          rows: services.map(({ node, service, health }) => [
            ...named(node), service.name, `${service.port}/${service.protocol}`, service.address ?? '-',
            service.tags.join(',') || '-', checkText(service.check),
            { text: health.state, paint: PAINTS[health.state] ?? null },
            ageText(style, new Date(health.since).toISOString()), health.reason
          ]),
          empty: emptyText('no services', { selector }, 'register one with: hivemind service register NAME --port PORT')
        }, style)
      }
    }, () => silent.length > 0 ? EXIT.partial : EXIT.ok)
  }
})

/** The services of each node that answers, and why the others do not. */
async function readServices (client: Client, selector: string | undefined, on: string | undefined) {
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
