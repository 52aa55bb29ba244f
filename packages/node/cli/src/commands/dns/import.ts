/** `hivemind dns import FILE`. */

import type { Client, ResourceOutcome } from '@hivemind/api'
import { EXIT, type ExitCode, HivemindError, parseDomainName } from '@hivemind/base'
import { type Context, defineCommand, parsedBy, usageError } from '@hivemind/command'
import { readText } from '@hivemind/command/input'
import { checkOption, dryRunOf, paint, printable, reasonOf, reasonOption, type Style } from '@hivemind/command/output'
import { DNS_RECORD } from '@hivemind/contracts'
import { definitionOf, resourceName } from './record.ts'
import { FILE_FORMATS, type RecordFile, type RecordSet, readRecordFile } from './record-file.ts'

/** Record sets in one request. */
const BATCH = 500
/** Requests at the same time: the roles check one batch while another is written. */
const REQUESTS = 4
/** Refused or replaced records that are shown as text. */
const SHOWN_MAX = 20

export const dnsImport = defineCommand({
  name: 'dns import',
  about: 'Import static records from a zone file, a hosts file or a CSV file.',
  details: 'The records of a name and type replace existing ones; records that are not in the file stay. A repeated ' +
    'import changes nothing. SOA, name servers of the zone and signatures are ignored, since the name servers make ' +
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
      about: 'zone, hosts or csv. The default depends on the text.'
    },
    'dry-run': checkOption,
    reason: reasonOption
  },
  async run ({ operands: [path = ''], options: { zone, format, reason, 'dry-run': dryRun } }, context) {
    const origin = zone === undefined ? null : parsedBy('--zone', () => parseDomainName(zone))
    const file = read(path, FILE_FORMATS.find(one => one === format) ?? null, origin)
    const outcomes = await write(context, file.sets, { ...dryRunOf(dryRun), ...reasonOf(reason) })
    return show(context, file, outcomes, dryRun)
  }
})

function read (path: string, ...options: [typeof FILE_FORMATS[number] | null, string | null]): RecordFile {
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
async function write (
  context: Context, sets: readonly RecordSet[], options: { readonly dryRun?: true, readonly reason?: string }
): Promise<readonly ResourceOutcome[]> {
  const client: Client = await context.client()
  const outcomes: ResourceOutcome[] = []
  let [next, done] = [0, 0]
  const work = async (): Promise<void> => {
    while (next < sets.length && !context.io.stop.aborted) {
      const from = next
      next += BATCH
      const resources = sets.slice(from, next).map(set =>
        ({ kind: DNS_RECORD.name, name: resourceName(set), definition: definitionOf(set, set.ttlSeconds) }))
      const { items } = await client.call('resource-batch', { body: { resources, ...options } })
      for (const [at, item] of items.entries()) outcomes[from + at] = item
      done += items.length
      context.progress.step(`${done} of ${sets.length} record sets`)
    }
  }
  const ended = await Promise.allSettled(Array.from({ length: REQUESTS }, work))
  const failed = ended.find(({ status }) => status === 'rejected')
  if (failed?.status !== 'rejected') return outcomes
  const { reason } = failed
  if (done === 0 || options.dryRun || !(reason instanceof HivemindError)) throw reason
  throw new HivemindError({ ...reason.details, changed: 'unknown' }, { cause: reason }) // Other batches were written.
}

function show (
  context: Context, { sets, ignored, unsupported }: RecordFile, outcomes: readonly ResourceOutcome[], dryRun: boolean
): ExitCode {
  const count = { created: 0, changed: 0, unchanged: 0, refused: 0 }
  for (const { outcome } of outcomes) count[outcome]++
  const refused = outcomes.flatMap((one, at) => {
    const { line = 0, name = '', type = '' } = sets[at] ?? {}
    return one.outcome === 'refused' ? [{ line, name, type, reason: one.problem.detail }] : []
  })
  const leftOut = [...refused, ...unsupported.map(one => ({ ...one, reason: 'this type is not supported' }))]
    .sort((one, other) => one.line - other.line)
  const replaced = sets.filter((_, at) => outcomes[at]?.outcome === 'changed').map(({ name, type }) => ({ name, type }))
  const item = { ...count, ignored, unsupported: unsupported.length, dryRun, leftOut, replaced }
  context.output.show({
    kind: 'DnsImport', item, text: style => [
      `${count.created} created, ${count.changed} changed, ${count.unchanged} unchanged` +
        `${ignored === 0 ? '' : `; ${ignored} records ignored`}`,
      ...problemLines(leftOut, style),
      ...dryRun ? ['(dry run: nothing was changed)'] : []
    ].join('\n')
  })
  if (replaced.length > 0 && context.output.form === 'table') {
    const names = replaced.slice(0, SHOWN_MAX).map(({ name, type }) => `${name} ${type}`).join(', ')
    const more = replaced.length > SHOWN_MAX ? ` and ${replaced.length - SHOWN_MAX} more` : ''
    context.progress.hint(`(${dryRun ? 'it would replace' : 'it replaced'} the records of ${names}${more})`)
  }
  if (context.io.stop.aborted) return EXIT.interrupted
  return leftOut.length === 0 ? EXIT.ok : EXIT.partial
}

function problemLines (
  leftOut: ReadonlyArray<{
    readonly line: number
    readonly name: string
    readonly type: string
    readonly reason: string
  }>,
  style: Style
): readonly string[] {
  const lines = leftOut.slice(0, SHOWN_MAX).map(({ line, name, type, reason }) =>
    paint(style, 'yellow', printable(`line ${line}: ${name} ${type}: ${reason}`)))
  return leftOut.length > SHOWN_MAX ? [...lines, `(${leftOut.length - SHOWN_MAX} more; use -o json)`] : lines
}
