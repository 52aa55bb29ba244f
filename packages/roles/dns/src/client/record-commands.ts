/** `hivemind dns set`, `delete` and `import`, which write static records to the log as resources. */
import type { Client, ResourceOutcome } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError, parseDomainName } from '@hivemind/base'
import { alternatives, type Context, defineCommand, parsedBy, usageError } from '@hivemind/command'
import { confirm, readText } from '@hivemind/command/input'
import {
  checkOption,
  dryRunOf,
  paint,
  printable,
  reasonOf,
  reasonOption,
  type Style,
  showWritten,
  yesOption
} from '@hivemind/command/output'
import { DNS_RECORD } from '@hivemind/contracts'
import { definitionOf, RECORD_TYPES, recordFrom, resourceName } from './record.ts'
import { FILE_FORMATS, type RecordFile, type RecordSet, readRecordFile } from './record-file.ts'

export const dnsSet = defineCommand({
  name: 'dns set',
  about: 'Set the static records of a name.',
  details:
    'The values replace all existing records with this name and type. The name must be fully qualified and in a ' +
    'zone that the dns role serves; *.NAME is a wildcard. Records that the name servers could not serve are refused ' +
    'with the reason. Text can be copied from a zone file, with its quotation marks. Records are stored as resources ' +
    'of kind dns-record.',
  examples: [
    'hivemind dns set www.hive.internal A 10.0.0.5 10.0.0.6 --ttl 60s',
    'hivemind dns set shop.hive.internal CNAME web.service.hive.internal',
    'hivemind dns set _sip._udp.hive.internal SRV "10 5 5060 sip.hive.internal"'
  ],
  operands: [
    { name: 'NAME', about: 'Fully qualified domain name.' },
    { name: 'TYPE', about: `Record type: ${alternatives(RECORD_TYPES)}.` },
    { name: 'VALUE', about: 'Value of a record.', many: true }
  ],
  options: {
    ttl: {
      kind: 'duration',
      value: 'TIME',
      plain: 's',
      about: "Time to live. Defaults to the dns role's setting."
    },
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run({ operands: [nameText = '', typeText = '', ...given], options }, context) {
    const { ttl, reason, 'dry-run': dryRun } = options
    const record = recordFrom(nameText, typeText, given)
    const name = resourceName(record)
    if (ttl !== undefined && ttl % 1_000 !== 0) throw usageError(`--ttl must be whole seconds; found ${ttl}ms`)
    const definition = definitionOf(record, ttl === undefined ? null : ttl / 1_000)
    const client = await context.client()
    try {
      const params = { name: `${DNS_RECORD.name}/${name}` }
      const { item: before } = await client.call('resource-show', { params })
      const reply = await client.call('resource-change', {
        params,
        body: { definition, ...dryRunOf(dryRun), ...reasonOf(reason) }
      })
      showWritten(context, reply, `updated ${record.name} ${record.type}`)
      const lost = [before.definition['values'] ?? []]
        .flat()
        .map(String)
        .filter(one => !record.values.includes(one))
      if (lost.length > 0) context.progress.hint(`(${dryRun ? 'it would replace' : 'it replaced'} ${lost.join(', ')})`)
    } catch (error) {
      if (!(error instanceof HivemindError) || !['HIVE_NOT_FOUND', 'HIVE_RESOURCE_UNKNOWN'].includes(error.code))
        throw error
      const reply = await client.call('resource-create', {
        body: { kind: DNS_RECORD.name, name, definition, ...dryRunOf(dryRun), ...reasonOf(reason) }
      })
      showWritten(context, reply, `set ${record.name} ${record.type}`)
    }
    return EXIT.ok
  }
})

export const dnsDelete = defineCommand({
  name: 'dns delete',
  about: 'Delete the static records of a name.',
  details: 'Records of nodes and services are generated and cannot be deleted; use hivemind service deregister.',
  examples: ['hivemind dns delete www.hive.internal A', 'hivemind dns delete www.hive.internal A --yes'],
  operands: [
    { name: 'NAME', about: 'Fully qualified domain name.' },
    { name: 'TYPE', about: 'Record type.' }
  ],
  options: { reason: reasonOption, yes: yesOption },
  async run({ operands: [nameText = '', typeText = ''], options: { reason, yes } }, context) {
    const record = recordFrom(nameText, typeText, [])
    const name = `${DNS_RECORD.name}/${resourceName(record)}`
    await confirm(context, yes, record.name, `delete the ${record.type} records of ${record.name}`)
    const reply = await (await context.client()).call('resource-remove', {
      params: { name },
      query: { ...reasonOf(reason) }
    })
    showWritten(context, reply, `deleted ${record.name} ${record.type}`)
    return EXIT.ok
  }
})

/** Few, because the agent writes a request in one turn of its loop, and the checks of all requests take turns. */
const SETS_PER_REQUEST = 100
/** Requests at the same time: the roles check one batch while another is written. */
const CONCURRENT_REQUESTS = 4
/** Refused or replaced records that are shown as text. */
const SHOWN_MAX = 20

export const dnsImport = defineCommand({
  name: 'dns import',
  about: 'Import static records from a zone file, a hosts file or a CSV file.',
  details:
    'Imported records replace existing ones of the same name and type; other records are kept. Repeating an import ' +
    "changes nothing. The zone's SOA, NS and signature records are ignored, because the name servers generate " +
    'their own. A CSV file has the columns name, type, value and, optionally, ttl. Exit code 10 means that some ' +
    'records were refused or have an unsupported type.',
  examples: [
    'hivemind dns import db.example.org --zone example.org --dry-run',
    'hivemind dns import records.csv',
    'hivemind dns import /etc/hosts --zone hive.internal',
    'dig @10.0.0.53 example.org AXFR | hivemind dns import -'
  ],
  operands: [{ name: 'FILE', about: 'The file, or - for stdin.' }],
  options: {
    zone: { kind: 'text', value: 'ZONE', about: 'Zone of relative names.' },
    format: {
      kind: 'text',
      value: 'FORMAT',
      choices: FILE_FORMATS,
      about: 'File format: zone, hosts or csv. Detected by default.'
    },
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run({ operands: [path = ''], options: { zone, format, reason, 'dry-run': dryRun } }, context) {
    const origin = zone === undefined ? null : parsedBy('--zone', () => parseDomainName(zone))
    const file = readRecords(path, FILE_FORMATS.find(one => one === format) ?? null, origin)
    const outcomes = await writeSets(context, file.sets, { ...dryRunOf(dryRun), ...reasonOf(reason) })
    return showImport(context, file, outcomes, dryRun)
  }
})

function readRecords(path: string, ...options: [(typeof FILE_FORMATS)[number] | null, string | null]): RecordFile {
  const text = readText(path)
  try {
    const file = readRecordFile(text, ...options)
    if (file.sets.length + file.ignored + file.unsupported.length === 0) throw new SyntaxError('it has no records')
    return file
  } catch (cause) {
    if (cause instanceof SyntaxError) throw usageError(`${path === '-' ? 'stdin' : path}: ${cause.message}`)
    throw cause
  }
}

/** Write all sets in batches. @returns their outcomes, in the same order */
async function writeSets(
  context: Context,
  sets: readonly RecordSet[],
  options: { readonly dryRun?: true; readonly reason?: string }
): Promise<readonly ResourceOutcome[]> {
  const client: Client = await context.client()
  const outcomes: ResourceOutcome[] = []
  let next = 0
  let done = 0
  const work = async (): Promise<void> => {
    while (next < sets.length && !context.io.stop.aborted) {
      const from = next
      next += SETS_PER_REQUEST
      const resources = sets
        .slice(from, next)
        .map(set => ({ kind: DNS_RECORD.name, name: resourceName(set), definition: definitionOf(set, set.ttlSeconds) }))
      const { items } = await client.call('resource-batch', { body: { resources, ...options } })
      for (const [at, item] of items.entries()) outcomes[from + at] = item
      done += items.length
      context.progress.step(`${done} of ${sets.length} record sets`)
    }
  }
  const ended = await Promise.allSettled(Array.from({ length: CONCURRENT_REQUESTS }, work))
  const failed = ended.find(({ status }) => status === 'rejected')
  if (failed?.status !== 'rejected') return outcomes
  const { reason } = failed
  if (done === 0 || options.dryRun || !(reason instanceof HivemindError)) throw reason
  throw new HivemindError({ ...reason.details, changed: 'unknown' }, { cause: reason }) // Other batches were written.
}

function showImport(
  context: Context,
  { sets, ignored, unsupported }: RecordFile,
  outcomes: readonly ResourceOutcome[],
  dryRun: boolean
): ExitCode {
  const count = { created: 0, changed: 0, unchanged: 0, refused: 0 }
  for (const { outcome } of outcomes) count[outcome]++
  const refused = outcomes.flatMap((one, at) => {
    const { line = 0, name = '', type = '' } = sets[at] ?? {}
    return one.outcome === 'refused' ? [{ line, name, type, reason: one.problem.detail }] : []
  })
  const leftOut = [...refused, ...unsupported.map(one => ({ ...one, reason: 'this type is not supported' }))].sort(
    (one, other) => one.line - other.line
  )
  const replaced = sets.filter((_, at) => outcomes[at]?.outcome === 'changed').map(({ name, type }) => ({ name, type }))
  const item = { ...count, ignored, unsupported: unsupported.length, dryRun, leftOut, replaced }
  context.output.show({
    kind: 'DnsImport',
    item,
    text: style =>
      [
        `${count.created} created, ${count.changed} changed, ${count.unchanged} unchanged` +
          `${ignored === 0 ? '' : `; ${ignored} records ignored`}`,
        ...problemLines(leftOut, style),
        ...(dryRun ? ['(dry run: nothing was changed)'] : [])
      ].join('\n')
  })
  if (replaced.length > 0 && context.output.form === 'table') {
    const names = replaced
      .slice(0, SHOWN_MAX)
      .map(({ name, type }) => `${name} ${type}`)
      .join(', ')
    const more = replaced.length > SHOWN_MAX ? ` and ${replaced.length - SHOWN_MAX} more` : ''
    context.progress.hint(`(${dryRun ? 'it would replace' : 'it replaced'} the records of ${names}${more})`)
  }
  if (context.io.stop.aborted) return EXIT.interrupted
  return leftOut.length === 0 ? EXIT.ok : EXIT.partial
}

function problemLines(
  leftOut: ReadonlyArray<{
    readonly line: number
    readonly name: string
    readonly type: string
    readonly reason: string
  }>,
  style: Style
): readonly string[] {
  const lines = leftOut
    .slice(0, SHOWN_MAX)
    .map(({ line, name, type, reason }) =>
      paint(style, 'yellow', printable(`line ${line}: ${name} ${type}: ${reason}`))
    )
  return leftOut.length > SHOWN_MAX ? [...lines, `(${leftOut.length - SHOWN_MAX} more; use -o json)`] : lines
}
