/** `hivemind service list`, `register` and `deregister`. */

import type { Client, Role, ServiceInstance } from '@hivemind/api'
import { EXIT, HivemindError, parseJson, parseSelector, selects, type Warning } from '@hivemind/base'
import { shippedPermission, shippedRoleOf } from '@hivemind/catalogue'
import { defineCommand, parsedBy, usageError } from '@hivemind/command'
import { selectorOption } from '@hivemind/command/input'
import { ageText, emptyText, type Paint, renderTable, showOrWatch, showReply } from '@hivemind/command/output'
import { askRole, holdersElsewhere } from '@hivemind/command/roles'
import { separatedByNat } from '@hivemind/contracts'
import { parseProbe, parseProbeHeaders } from '@hivemind/system'
import type { Health, InstanceName, Service } from '../service.ts'
import { warningOf } from '../warning-types.ts'

/** A health check as the user gives it, before the role adds its defaults. */
type CheckDefinition =
  | { readonly type: 'http'; readonly url: string; readonly headers?: readonly string[] | undefined }
  | { readonly type: 'tcp'; readonly host?: string; readonly port: number }
  | { readonly type: 'script'; readonly argv: readonly string[] }

/** Reply of `host list`. */
interface ServiceList {
  readonly services: ReadonlyArray<{ readonly service: Service; readonly health: Health }>
}

/** The same as `fullName`, whose file loads the schemas and would slow the command's start. */
const nameText = (name: string, id: string | undefined): string => (id === undefined ? name : `${name}/${id}`)

const PAINTS: Readonly<Record<string, Paint>> = { passing: 'green', failing: 'red', unknown: 'yellow' }

export const serviceList = defineCommand({
  name: 'service list',
  about: 'List the services of this node and of all applications and guests, with their health.',
  details: 'A node without the host role has no services of its own, so it lists the services of all nodes.',
  examples: [
    'hivemind service list',
    'hivemind service list --on all -w',
    'hivemind service list -l primary,health!=passing'
  ],
  operands: [],
  options: {
    selector: {
      ...selectorOption,
      about: 'Filter by tags, name, id, protocol or health, as in primary,health!=passing.'
    },
    on: { kind: 'text', value: 'NODE', about: "List only this node's services, or those of all nodes." }
  },
  watches: true,
  async run({ options: { selector, on: chosen } }, context) {
    const client = await context.client()
    const on = chosen ?? ((await holdersElsewhere(client, 'host')).length > 0 ? 'all' : undefined)
    let silent: readonly string[] = []
    return await showOrWatch(
      context,
      async () => {
        const { reply, services, problems, isComplete } = await readServices(client, selector, on)
        if (!isComplete && !context.globals.watch)
          context.progress.hint('(guests may be missing: no leader is responding)')
        for (const problem of problems.filter(one => !silent.includes(one))) context.progress.failed(problem)
        silent = problems
        const hasNodes = on === 'all' || services.some(row => 'instance' in row)
        const named = <Cell>(cell: Cell): Cell[] => (hasNodes ? [cell] : [])
        return {
          ...reply,
          item: { services },
          items: services,
          text: style =>
            renderTable(
              {
                columns: [
                  ...named({ title: 'NODE' }),
                  { title: 'SERVICE' },
                  { title: 'PORT', right: true },
                  { title: 'ADDRESS' },
                  { title: 'TAGS' },
                  { title: 'CHECK', cut: true },
                  { title: 'HEALTH' },
                  { title: 'SINCE' },
                  { title: 'REASON', cut: true }
                ],
                rows: services.map(({ node, service, health }) => [
                  ...named(node),
                  nameText(service.name, service.id),
                  `${service.port}/${service.protocol}`,
                  service.address ?? '-',
                  service.tags.join(',') || '-',
                  'check' in service ? checkText(service.check) : '-',
                  { text: health.state, paint: PAINTS[health.state] ?? null },
                  'since' in health ? ageText(style, new Date(health.since).toISOString()) : '-',
                  health.reason
                ]),
                empty: emptyText(
                  'no services',
                  { selector },
                  'register one with: hivemind service register NAME --port PORT'
                )
              },
              style
            )
        }
      },
      () => (silent.length > 0 ? EXIT.partial : EXIT.ok)
    )
  }
})

/** The registered services, and then what the voters know of guests and of nodes that do not answer. */
async function readServices(client: Client, selector: string | undefined, on: string | undefined) {
  const offered = await client.call('service-list')
  const known = offered.items.filter(({ node }) => [undefined, 'all', node].includes(on))
  const ofGuests = known.filter(({ instance, registered }) => instance !== undefined && registered !== true)
  const registered = await readRegistered(client, selector, on).catch((error: unknown) => {
    const lacksRole = error instanceof HivemindError && error.code === 'HIVE_ROLE_ELSEWHERE'
    if (!lacksRole || ofGuests.length === 0) throw error
    return {
      reply: { kind: 'RoleAnswer', meta: offered.meta },
      services: [],
      problems: [],
      answering: new Set<string>()
    }
  })
  const terms = parseSelector(selector)
  const ofSilent = on === 'all' ? known.filter(one => one.registered && !registered.answering.has(one.node)) : []
  const chosen = [...ofSilent, ...ofGuests]
    .sort((one, other) => one.service.localeCompare(other.service) || one.node.localeCompare(other.node))
    .map(rowOf)
    .filter(({ service: { name, id, protocol, tags }, health: { state: health } }) =>
      selects(terms, { ...Object.fromEntries(tags.map(tag => [tag, ''])), name, ...(id && { id }), protocol, health })
    )
  return { ...registered, services: [...registered.services, ...chosen], isComplete: offered.complete !== false }
}

function rowOf(known: ServiceInstance) {
  const { node, instance, registered, service: name, port, protocol, address, tags, health: state, reason } = known
  const service = { name, id: registered === true ? instance : undefined, port, protocol, address, tags }
  return { node, ...(registered !== true && { instance }), service, health: { state, reason } }
}

/** The services of each node that answers, and why the others do not. */
async function readRegistered(client: Client, selector: string | undefined, on: string | undefined) {
  const query = { input: JSON.stringify({ selector }), on }
  const { kind, meta, item } = await client.call('role-look', { params: { name: 'host', ask: 'list' }, query })
  const answers = (item.answers ?? [{ node: item.node ?? '', value: item.answer }]).toSorted((one, other) =>
    one.node < other.node ? -1 : 1
  )
  return {
    reply: { kind, meta },
    answering: new Set(answers.filter(({ value }) => value !== undefined).map(({ node }) => node)),
    services: answers.flatMap(
      ({ node, value }) => (value as unknown as ServiceList | undefined)?.services.map(row => ({ node, ...row })) ?? []
    ),
    problems: answers.flatMap(({ node, problem }) => (problem === undefined ? [] : [`${node}: ${problem.detail}`]))
  }
}

function checkText(check: ServiceList['services'][number]['service']['check']): string {
  switch (check?.type) {
    case undefined:
      return '-'
    case 'http':
      return [check.url, ...(check.headers ?? [])].join(', ')
    case 'tcp':
      return `tcp:${check.host ?? '127.0.0.1'}:${check.port}`
    case 'script':
      return check.argv.join(' ')
  }
}

/** `dropped` names the parts of a replaced registration that the new one lacks. */
interface Registered {
  readonly replaced: boolean
  readonly dropped?: readonly string[]
  /** Where the replaced instance was. */
  readonly former?: Pick<Service, 'port' | 'address'>
}

export const serviceRegister = defineCommand({
  name: 'service register',
  about: 'Register a service of this node, or replace its registration.',
  details:
    'Registration needs no quorum and lasts until hivemind service deregister. A service with a health check ' +
    'is in DNS only while the check passes. The host role of this node runs the check. A script check is a JSON ' +
    'array of a program and its arguments, run without a shell. To offer several instances of a service on one ' +
    'node, give each an ID.',
  examples: [
    'hivemind service register wiki --port 8080 --check http://127.0.0.1:8080/healthz',
    'hivemind service register shop --port 8000 --check http://127.0.0.1:8000/ --check-header "Host: shop.example.com"',
    'hivemind service register api --id blue --port 8001 --check tcp:8001',
    'hivemind service register db --port 5432 --check tcp:5432 --interval 2s --tags primary',
    'hivemind service register queue --port 5672 --address 10.0.0.7 --check \'["/usr/bin/queue-ready","--quiet"]\''
  ],
  permission: shippedPermission('host', 'register'),
  operands: [{ name: 'NAME', about: 'Name of the service, a DNS label.' }],
  options: {
    id: { kind: 'text', value: 'ID', about: 'ID of this instance, a DNS label, if the node has several.' },
    port: { kind: 'count', minimum: 1, value: 'PORT', about: 'Port of the service. Required.' },
    address: {
      kind: 'text',
      value: 'ADDRESS',
      about: 'Address of the service. The default is the address of the node.'
    },
    protocol: {
      kind: 'text',
      value: 'NAME',
      choices: ['tcp', 'udp'],
      default: 'tcp',
      about: 'Transport protocol: tcp or udp.'
    },
    tags: { kind: 'text', value: 'WORDS', repeats: ',', about: 'Tags, separated by commas.' },
    check: {
      kind: 'text',
      value: 'CHECK',
      about: 'Health check: an HTTP URL, tcp:PORT, tcp:HOST:PORT, or a script as a JSON array.'
    },
    'check-header': {
      kind: 'text',
      value: 'HEADER',
      repeats: true,
      about:
        'Request header for an HTTP check, as "NAME: VALUE". With HTTPS, Host is also the expected certificate name.'
    },
    interval: { kind: 'duration', value: 'TIME', default: '5s', minimum: 100, about: 'Time between checks.' },
    within: { kind: 'duration', value: 'TIME', default: '2s', minimum: 10, about: 'Timeout of a check.' },
    rise: {
      kind: 'count',
      minimum: 1,
      value: 'N',
      default: '2',
      about: 'Consecutive successes needed to mark the service healthy.'
    },
    fall: {
      kind: 'count',
      minimum: 1,
      value: 'N',
      default: '2',
      about: 'Consecutive failures needed to mark the service unhealthy.'
    }
  },
  async run({ operands: [name = ''], options }, context) {
    const { id, port, address, protocol, tags, check, interval: intervalMs, within: timeoutMs, rise, fall } = options
    if (port === undefined) throw usageError('--port is missing', 'Example: --port 8080.')
    const definition = withHeaders(check === undefined ? null : checkFrom(check), options['check-header'])
    const client = await context.client('this-agent')
    const nginx = await balancerRole(client)
    const isShared = nginx !== undefined && name === (nginx.config['service'] ?? 'web')
    const hidden = address === undefined ? await natWarning(client, name, nginx) : null
    const reply = await askRole<Registered>(client, 'host', 'register', {
      name,
      port,
      protocol,
      intervalMs,
      timeoutMs,
      rise,
      fall,
      check: definition,
      ...(id !== undefined && { id }),
      tags: (tags ?? '')
        .split(',')
        .map(tag => tag.trim())
        .filter(tag => tag !== ''),
      ...(address === undefined ? {} : { address })
    })
    showReply(
      context,
      reply,
      () => `${reply.item.replaced ? 'updated' : 'registered'} ${nameText(name, id)}, port ${port}`
    )
    const { dropped = [], former } = reply.item
    if (former !== undefined && (former.port !== port || former.address !== address)) {
      const place = `${former.address === undefined ? '' : `${former.address}, `}port ${former.port}`
      context.progress.warn(
        warningOf('instance-ends', `this replaced the instance at ${place}. To offer both, give each its own --id.`)
      )
    }
    if (dropped.length > 0) context.progress.hint(`(it dropped ${dropped.join(', ')})`)
    if (hidden !== null) context.progress.warn(hidden)
    if (isShared) {
      context.progress.warn(
        warningOf(
          'name-shared',
          `the balancers also use the DNS name ${name}, so it also resolves to their addresses. Choose ` +
            'another name, or rename their service: hivemind role update nginx --set service=NAME'
        )
      )
    }
    return EXIT.ok
  }
})

async function balancerRole(client: Client): Promise<Role | undefined> {
  const { items } = await client.call('role-list')
  return items.find(({ name, source }) => shippedRoleOf(name, source)?.name === 'nginx')
}

/** @returns null unless this node is behind NAT */
async function natWarning(client: Client, service: string, nginx: Role | undefined): Promise<Warning | null> {
  const [{ items }, status] = await Promise.all([client.call('member-list', {}), client.status()])
  const self = items.find(({ id }) => id === status.id)
  if (self?.behindNat !== true) return null
  const holders = new Set(nginx?.holding.map(({ id }) => id))
  const names = items.filter(member => holders.has(member.id) && separatedByNat(member, self)).map(({ name }) => name)
  const balancers = names.length === 0 ? '' : ` and balancers (${names.sort().join(', ')})`
  return warningOf(
    'behind-nat',
    `${self.name} is behind NAT, so clients${balancers} outside its network cannot reach ${service}. ` +
      "Run it as an application, or forward its port on the router and add the router's --address."
  )
}

function checkFrom(text: string): CheckDefinition {
  if (/^https?:\/\//.test(text)) return { type: 'http', url: text }
  if (text.startsWith('tcp:')) return parsedBy('--check tcp:', () => parseProbe(text))
  return { type: 'script', argv: wordsFrom(text) }
}

function withHeaders(check: CheckDefinition | null, headers: readonly string[] | undefined): CheckDefinition | null {
  if (headers === undefined) return check
  if (check?.type !== 'http')
    throw usageError('--check-header needs a check by HTTP', 'Example: --check http://127.0.0.1:8080/healthz.')
  parsedBy('--check-header', () => parseProbeHeaders(headers))
  return { ...check, headers }
}

function wordsFrom(text: string): readonly string[] {
  try {
    const words = parseJson(text)
    if (Array.isArray(words) && words.length > 0 && words.every(word => typeof word === 'string')) return words
  } catch {
    /* Reported below. */
  }
  throw usageError(
    `"${text}" is not a health check; expected an HTTP URL, tcp:PORT, tcp:HOST:PORT or a JSON array`,
    'Quote it for the shell: \'["/usr/bin/ready","-q"]\'.'
  )
}

export const serviceDeregister = defineCommand({
  name: 'service deregister',
  about: 'Deregister a service of this node.',
  examples: ['hivemind service deregister wiki', 'hivemind service deregister api --id blue'],
  permission: shippedPermission('host', 'deregister'),
  operands: [{ name: 'NAME', about: 'Name of the service.' }],
  options: { id: { kind: 'text', value: 'ID', about: 'ID of the instance, if it was registered with one.' } },
  async run({ operands: [name = ''], options: { id } }, context) {
    const client = await context.client('this-agent')
    const reply = await askRole<InstanceName>(client, 'host', 'deregister', { name, ...(id !== undefined && { id }) })
    showReply(context, reply, () => `deregistered ${nameText(name, id)}`)
    return EXIT.ok
  }
})
