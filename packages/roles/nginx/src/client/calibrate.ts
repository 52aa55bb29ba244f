/** `hivemind route calibrate`: has a balancer find the load that one instance carries, with requests of a file. */
import { EXIT } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { defineCommand, usageError } from '@hivemind/command'
import { fields, printable, reasonOption, renderTable, type Style } from '@hivemind/command/output'
import { lastValue, sendCommand } from '@hivemind/command/roles'
import { CALIBRATION_REQUESTS_MAX, type Calibration, type RecordedRequest, SAFE_METHODS } from '@hivemind/contracts'
import { fileOptions, filesFor, numberOption } from './request-files.ts'

const REQUEST = { name: 'route calibrate', ask: 'route-calibrate', reads: false, fields: [] } as const
/** Keeps the sample well below the size limit of a request to a role. */
const SAMPLE_CHARACTERS_MAX = 800_000

export const routeCalibrate = defineCommand({
  name: REQUEST.name,
  role: 'nginx',
  permission: shippedPermission('nginx', REQUEST.ask),
  about: 'Load-test one instance until it is slow, and save its throughput as the capacity of the route.',
  details:
    'The command measures the idle median latency (at least 5 ms). It then doubles the load until the median ' +
    'exceeds --multiplier times that, requests pile up, or more than 1 % fail or get status 429. Further steps ' +
    'narrow the result to within 10 %. The balancers first send users to the other instances, and wait up to 30 ' +
    'seconds for open requests. User traffic returns to the instance at the end, or ten seconds after a crash or ' +
    'Ctrl-C. The test stops if users reach the instance or get slower answers, or if a balancer is silent for ' +
    'seven seconds. If the limit is --max-rate or the sender (it is 80 % busy, sends late, or runs out of ' +
    'connections), nothing is saved, and the exit code is 1.',
  examples: [
    'hivemind route calibrate shop.example.com',
    'hivemind route calibrate shop.example.com monday.ndjson --instance px-3 --multiplier 3'
  ],
  operands: [
    { name: 'ROUTE', about: 'Name of the route, or its host and path.' },
    {
      name: 'FILE',
      optional: true,
      about: "Recording or access log on this machine, or - for stdin. Defaults to the route's test request."
    }
  ],
  options: {
    instance: {
      kind: 'text',
      value: 'INSTANCE',
      about: "The instance's node, or ADDRESS:PORT. Defaults to an instance on another node."
    },
    multiplier: {
      kind: 'text',
      value: 'FACTOR',
      default: '2',
      about: 'The instance counts as slow above this multiple of its idle median latency.'
    },
    step: { kind: 'duration', minimum: 200, default: '10s', about: 'Duration of each load step.' },
    'max-rate': { kind: 'count', minimum: 1, default: '10000', about: 'Maximum requests per second.' },
    ...fileOptions,
    on: {
      kind: 'text',
      value: 'NODE',
      about: 'The balancer that sends the requests. Defaults to the one that handles this command.'
    },
    'dry-run': { kind: 'flag', about: 'Show which instance would be tested, without sending requests.' },
    reason: reasonOption
  },
  async run({ operands: [route = '', path], options }, context) {
    const { on, reason, instance, step: stepMs, 'max-rate': maxRate, 'dry-run': dryRun } = options
    const multiplier = numberOption('multiplier', options.multiplier, 1.1, 1_000)
    if (on === 'all') throw usageError('one balancer sends the load', 'Specify one node, or remove --on.')
    if (path === undefined && (options.from ?? options.header) !== undefined)
      throw usageError('--from and --header apply only to requests from a file', 'Name a file.')
    const files = await filesFor(route, options, context)
    const requests = path === undefined ? [] : await sampleOf(files.read(path))
    const input = { route, instance, requests, multiplier, stepMs: Math.round(stepMs), maxRate }
    const ask = async (dryRun: boolean): Promise<Calibration> =>
      (await lastValue(
        await sendCommand(context, 'nginx', REQUEST, input, { on, reason, dryRun }),
        'nginx',
        context
      )) as Calibration
    // The dry run shows at once whether the log would take the result.
    const planned = await ask(true)
    const result = dryRun ? planned : await ask(false)
    const item = { ...result, notes: [...files.notes, ...result.notes] }
    context.output.show({ kind: 'Calibration', item, text: style => calibrationText(item, style) })
    return dryRun || result.isSaved ? EXIT.ok : EXIT.failure
  }
})

/** Draw a uniform sample of the requests that change no data, by reservoir sampling (Vitter 1985, algorithm R). */
async function sampleOf(requests: AsyncIterable<RecordedRequest>): Promise<readonly RecordedRequest[]> {
  const sample: RecordedRequest[] = []
  let count = 0
  for await (const request of requests) {
    if (!SAFE_METHODS.includes(request.method)) continue
    // Each request takes a random place, so that the sample stays uniform when its end is cut off below.
    const place = Math.floor(Math.random() * ++count)
    if (count <= CALIBRATION_REQUESTS_MAX) sample.push(sample[place] ?? request)
    if (place < CALIBRATION_REQUESTS_MAX) sample[place] = request
  }
  if (count === 0)
    throw usageError(
      'the file has no GET, HEAD or OPTIONS requests, and calibration never sends requests that change data'
    )
  let characters = 0
  return sample.filter(request => {
    characters += JSON.stringify(request).length
    return characters <= SAMPLE_CHARACTERS_MAX
  })
}

function calibrationText(result: Calibration, style: Style): string {
  const { route, instance, node, baselineMs, carried, isSaved, previous, steps, notes } = result
  const table = renderTable(
    {
      columns: ['PER-SECOND', 'SENT', 'FAILED', 'MEDIAN-MS', 'VERDICT'].map(title => ({ title })),
      rows: steps.map(step => [step.perSecond, step.sent, step.failed, step.medianMs ?? '-', step.verdict].map(String)),
      empty: ''
    },
    style
  )
  const before = previous === null ? '' : `; it was ${previous}`
  const summary = fields(style, [
    ['route', printable(route)],
    ['instance', printable(`${instance} on ${node}`)],
    ...(baselineMs === null ? [] : [['baseline', `${baselineMs} ms`] as const]),
    ['capacity', isSaved ? `${carried} requests a second${before}` : `${previous ?? 'none'}, as before`]
  ])
  return [...(steps.length === 0 ? [] : [table, '']), summary, ...notes.map(printable)].join('\n')
}
