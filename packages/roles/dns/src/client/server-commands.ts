/** `hivemind dns zones`, `records`, `query`, `check`, `resync` and `export`, which ask the name server of a node. */
import { EXIT } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { defineCommand } from '@hivemind/command'
import {
  ageText,
  paint,
  printable,
  renderTable,
  resultOf,
  type Style,
  showOrWatch,
  showReply
} from '@hivemind/command/output'
import { askRole, queryRole } from '@hivemind/command/roles'
import {
  type DnsAnswer,
  type DnsCheck,
  type DnsDriver,
  type DnsExport,
  type DnsRecords,
  type DnsZones,
  dnsAnswerText,
  exitCodeOf,
  recordTable
} from './answers.ts'

export const dnsZones = defineCommand({
  name: 'dns zones',
  about: 'List the zones of the name server on this node.',
  details:
    'CHANGES KEPT is the number of changes available for incremental zone transfers (IXFR). On Linux (x64 and ' +
    'arm64), worker threads receive queries in batches; the dns role\'s "workers" setting controls how many.',
  examples: ['hivemind dns zones', 'hivemind dns zones --json'],
  operands: [],
  options: {},
  watches: true,
  async run(_given, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const reply = await queryRole<DnsZones>(client, 'dns', 'zones')
      return { ...resultOf(reply, style => zonesText(reply.item, style)), items: reply.item.zones }
    })
  }
})

function zonesText({ zones, port, workers }: DnsZones, style: Style): string {
  const table = renderTable(
    {
      columns: [
        { title: 'ZONE' },
        { title: 'SERIAL', right: true },
        { title: 'NAMES', right: true },
        { title: 'RECORDS', right: true },
        { title: 'CHANGES KEPT', right: true }
      ],
      rows: zones.map(({ name, serial, names, records, changesKept }) => [name, serial, names, records, changesKept]),
      empty: 'no zones'
    },
    style
  )
  const batches = workers === 0 ? '' : `, ${workers} batch ${workers === 1 ? 'worker' : 'workers'}`
  return `${table}\nport ${port}${batches}`
}

export const dnsRecords = defineCommand({
  name: 'dns records',
  about: 'List the DNS records of the name server on this node.',
  details: 'To see why records were included or omitted for a name, query the TXT record of _why.NAME.',
  examples: [
    'hivemind dns records',
    'hivemind dns records service.hive.internal -w',
    'hivemind dns records --zone shop.example'
  ],
  operands: [{ name: 'NAME', about: 'Show only this name and its subdomains.', optional: true }],
  options: { zone: { kind: 'text', value: 'ZONE', about: 'Show only this zone.' } },
  watches: true,
  async run({ operands: [name], options: { zone } }, context) {
    const client = await context.client()
    return await showOrWatch(context, async () => {
      const input = { ...(name === undefined ? {} : { name }), ...(zone === undefined ? {} : { zone }) }
      const reply = await queryRole<DnsRecords>(client, 'dns', 'records', input)
      const { records, total } = reply.item
      const hidden = total - records.length
      const more = hidden > 0 ? `\n(${hidden} more; filter by NAME, or use: hivemind dns export)` : ''
      return { ...resultOf(reply, style => recordTable(records, style) + more), items: records }
    })
  }
})

export const dnsQuery = defineCommand({
  name: 'dns query',
  about: 'Query the name server of this node.',
  details: 'The zone may be omitted, as in web.service. Exit code 5 means that the name does not exist.',
  examples: [
    'hivemind dns query web.service',
    'hivemind dns query _web._tcp.service SRV',
    'hivemind dns query _why.web.service TXT'
  ],
  operands: [
    { name: 'NAME', about: 'Domain name.' },
    { name: 'TYPE', about: 'Record type. The default is A.', optional: true }
  ],
  options: {},
  async run({ operands: [name = '', type = 'A'] }, context) {
    const reply = await queryRole<DnsAnswer>(await context.client(), 'dns', 'query', { name, type })
    showReply(context, reply, style => dnsAnswerText(reply.item, style))
    return exitCodeOf(reply.item)
  }
})

export const dnsCheck = defineCommand({
  name: 'dns check',
  about: 'Check that the name servers are in sync and all records are valid.',
  details:
    'For each node, BOOT counts its starts, SEQ is the last update received from it, and LAG is how many ' +
    'updates another name server is ahead. With the "update" driver, the zone of the external server is compared as ' +
    'well. Exit code 1 means a lag, a problem or a name server that does not answer; 7 means no quorum.',
  examples: ['hivemind dns check', 'hivemind dns check --json'],
  operands: [],
  options: {},
  async run(_given, context) {
    const reply = await queryRole<DnsCheck>(await context.client(), 'dns', 'check')
    const { item } = reply
    showReply(context, reply, style => checkText(item, style))
    if (item.degraded) return EXIT.degraded
    const fine =
      item.problems.length === 0 &&
      item.hosts.every(({ lag }) => lag === 0) &&
      item.servers.every(({ answers }) => answers) &&
      (item.driver?.problem ?? null) === null
    return fine ? EXIT.ok : EXIT.failure
  }
})

function checkText({ hosts, servers, problems, zones, degraded, driver, waitsFor }: DnsCheck, style: Style): string {
  const table = renderTable(
    {
      columns: [
        { title: 'NODE' },
        { title: 'REACHABLE' },
        { title: 'BOOT', right: true },
        { title: 'SEQ', right: true },
        { title: 'LAG', right: true },
        { title: 'UPDATED' },
        { title: 'SERVICES', right: true },
        { title: 'PASSING', right: true }
      ],
      rows: hosts.map(({ host, reachable, boot, seq, lag, at, services, passing }) => [
        host,
        reachable ? 'yes' : { text: 'no', paint: 'red' },
        boot,
        seq,
        lag === 0 ? 0 : { text: String(lag), paint: 'yellow' },
        ageText(style, at === null ? null : new Date(at).toISOString()),
        services,
        passing
      ]),
      empty: 'no nodes'
    },
    style
  )
  const names = servers.map(({ name, answers }) => `${name}${answers ? '' : ' (does not answer)'}`).join(', ')
  return [
    table,
    `servers: ${printable(names)}`,
    `zones: ${printable(zones.map(({ name, serial }) => `${name} serial ${serial}`).join(', '))}`,
    ...(driver == null ? [] : [driverText(driver, style)]),
    ...(degraded ? [paint(style, 'red', 'no quorum: nodes and static records may be out of date')] : []),
    ...(waitsFor === undefined ? [] : [paint(style, 'yellow', withheldText(waitsFor))]),
    ...problems.map(problem => paint(style, 'yellow', `problem: ${printable(problem)}`))
  ].join('\n')
}

const withheldText = (awaited: string): string =>
  `waiting for ${printable(awaited)}: this server withholds zone transfers, NOTIFY and dynamic updates`

const STATES: Readonly<Record<DnsDriver['state'], string>> = {
  equal: 'is in sync',
  behind: 'is behind',
  elsewhere: 'is updated by another name server'
}

function driverText({ server, zone, state, serial, problem }: DnsDriver, style: Style): string {
  const what = `${zone} at ${server} ${STATES[state]}${serial === null ? '' : `, serial ${serial}`}`
  return problem === null
    ? printable(`driver: ${what}`)
    : paint(style, 'yellow', printable(`driver: ${what}: ${problem}`))
}

export const dnsResync = defineCommand({
  name: 'dns resync',
  about: 'Rebuild all zones and make the secondaries transfer them completely.',
  details:
    'The name servers sync with each other every few seconds without this command. Use it when a secondary ' +
    'has an incorrect copy of a zone.',
  examples: ['hivemind dns resync'],
  permission: shippedPermission('dns', 'resync'),
  operands: [],
  options: {},
  async run(_given, context) {
    const reply = await askRole<DnsZones>(await context.client('this-agent'), 'dns', 'resync', {})
    showReply(context, reply, () => reply.item.zones.map(({ name, serial }) => `${name} serial ${serial}`).join('\n'))
    return EXIT.ok
  }
})

export const dnsExport = defineCommand({
  name: 'dns export',
  about: 'Export the zones as a zone file for BIND, Knot or NSD.',
  examples: [
    'hivemind dns export > hive.zone',
    'hivemind dns export --zone hive.internal | named-checkzone hive.internal /dev/stdin'
  ],
  operands: [],
  options: { zone: { kind: 'text', value: 'ZONE', about: 'Export only this zone.' } },
  async run({ options: { zone } }, context) {
    const input = zone === undefined ? {} : { zone }
    const reply = await queryRole<DnsExport>(await context.client(), 'dns', 'export', input)
    showReply(context, reply, () => reply.item.zones.map(({ text }) => text.trimEnd()).join('\n'))
    return EXIT.ok
  }
})
