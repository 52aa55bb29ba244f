/** `hivemind dns check`. */
import { EXIT } from '@hivemind/base'
import { defineCommand } from '@hivemind/command'
import { ageText, paint, printable, renderTable, showReply, type Style } from '@hivemind/command/output'
import { type DnsCheck, type DnsDriver, queryRole } from '@hivemind/command/roles'

export const dnsCheck = defineCommand({
  name: 'dns check',
  about: 'Check that the name servers are in sync and all records are valid.',
  details: 'For each node, BOOT counts its starts, SEQ is the last update received from it, and LAG is how many ' +
    'updates another name server is ahead. With the "update" driver, the zone of the external server is compared as ' +
    'well. Exit code 1 means a lag, a problem or a name server that does not answer; 7 means no quorum.',
  examples: ['hivemind dns check', 'hivemind dns check --json'],
  operands: [],
  options: {},
  async run (_given, context) {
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

function checkText ({ hosts, servers, problems, zones, degraded, driver }: DnsCheck, style: Style): string {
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
    ...driver == null ? [] : [driverText(driver, style)],
    ...degraded ? [paint(style, 'red', 'no quorum: nodes and static records may be out of date')] : [],
    ...problems.map(problem => paint(style, 'yellow', `problem: ${printable(problem)}`))
  ].join('\n')
}

const STATES: Readonly<Record<DnsDriver['state'], string>> = {
  equal: 'is in sync', behind: 'is behind', elsewhere: 'is updated by another name server'
}

function driverText ({ server, zone, state, serial, problem }: DnsDriver, style: Style): string {
  const what = `${zone} at ${server} ${STATES[state]}${serial === null ? '' : `, serial ${serial}`}`
  return problem === null
    ? printable(`driver: ${what}`)
    : paint(style, 'yellow', printable(`driver: ${what}: ${problem}`))
}
