/** `hivemind route record`: writes the requests that all balancers get for a route to a file of this machine. */
import { type FileHandle, open, rm } from 'node:fs/promises'
import { EXIT, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { errorFromProblem, STDOUT, showFileResult, standardOutput, type WriteContent } from '@hivemind/command/output'
import type { RecordingValue } from '@hivemind/contracts'

const ROLE = 'nginx'
const ASK = 'route-record'
const LONGEST_MS = 7 * 86_400_000

interface Recording {
  readonly input: object
  readonly forMs: number
  readonly requestsMax: number
}
interface Outcome {
  requests: number
  lackingBodies: number
  dropped: number
  readonly failed: HivemindError[]
}

export const routeRecord = defineCommand({
  name: 'route record',
  role: ROLE,
  permission: shippedPermission(ROLE, ASK),
  about: 'Write the requests of a route, from all balancers, to a local file.',
  details:
    'Without --credentials, cookies, bodies, query values and all but known harmless headers are omitted. ' +
    '--keep-query keeps the query values that you list, except for names such as "token". Paths are recorded as ' +
    'they are. Ctrl-C ends the recording early, and keeps the file.',
  examples: [
    'hivemind route record shop.example.com monday.ndjson --for 1h --keep-query page',
    'hivemind route record shop.example.com/api api.ndjson --requests 1000 --credentials'
  ],
  operands: [
    { name: 'ROUTE', about: 'Name of the route, or its host and path.' },
    { name: 'FILE', about: 'Output file, which must not exist yet, or - for stdout.' }
  ],
  options: {
    for: { kind: 'duration', value: 'TIME', default: '10m', minimum: 1_000, about: 'How long to record.' },
    requests: { kind: 'count', minimum: 1, about: 'Stop after this many requests.' },
    percent: { kind: 'count', minimum: 1, default: '100', about: 'Percentage of requests to record.' },
    'keep-query': {
      kind: 'text',
      value: 'NAME',
      repeats: true,
      about: 'Keep the value of this query parameter; * for all.'
    },
    credentials: { kind: 'flag', about: 'Keep cookies, passwords, queries, all headers and bodies.' }
  },
  async run({ operands: [route, path = ''], options }, context) {
    const { for: forMs, requests, percent, credentials, 'keep-query': keepQuery } = options
    if (forMs > LONGEST_MS) throw usageError('--for must be at most 7d')
    if (percent > 100) throw usageError(`--percent must be at most 100; found ${percent}`)
    const file = path === STDOUT ? null : await create(path)
    const append: WriteContent =
      file === null ? standardOutput(context, 'text') : async line => await file.appendFile(line)
    const outcome: Outcome = { requests: 0, lackingBodies: 0, dropped: 0, failed: [] }
    const input = { route, percent, credentials, ...(keepQuery !== undefined && { keepQuery }) }
    const recording = { input, forMs, requestsMax: requests ?? Number.POSITIVE_INFINITY }
    try {
      await record(recording, append, outcome, context)
    } catch (error) {
      if (file !== null && outcome.requests === 0) await rm(path, { force: true })
      throw error
    } finally {
      await file?.close()
    }
    const { failed, ...counts } = outcome
    context.progress.clear()
    showFileResult(context, path, {
      kind: 'Recording',
      item: { file: path, ...counts },
      text: () => outcomeText(path, outcome)
    })
    return failed.length === 0 ? EXIT.ok : EXIT.partial
  }
})

const create = async (path: string): Promise<FileHandle> =>
  await open(path, 'ax', 0o600).catch((error: NodeJS.ErrnoException) => {
    throw error.code === 'EEXIST'
      ? usageError(`${path} exists already`, 'Remove it, or choose another name.')
      : usageError(`cannot write ${path}: ${error.message}`, 'Choose another place.')
  })

const outcomeText = (path: string, { requests, lackingBodies, dropped }: Outcome): string =>
  `recorded ${requests} requests${path === STDOUT ? '' : ` in ${path}`}` +
  (lackingBodies === 0 ? '' : `, ${lackingBodies} of them without their body`) +
  (dropped === 0 ? '' : `; ${dropped} more were dropped`)

/** A balancer that fails does not end the recording of the others. @throws if none has begun */
async function record(
  { input, forMs, requestsMax }: Recording,
  append: WriteContent,
  outcome: Outcome,
  context: Context
): Promise<void> {
  const {
    progress,
    io,
    globals: { timeout: deadlineMs }
  } = context
  const ended = new AbortController()
  const signal = AbortSignal.any([io.stop, ended.signal])
  const reply = await (await context.client()).askRole({ role: ROLE, ask: ASK, input, on: 'all', signal, deadlineMs })
  const timer = setTimeout(() => ended.abort(), forMs)
  const begun = new Set<string>()
  try {
    for await (const { node, value, problem } of reply.type === 'stream' ? reply.rows : []) {
      if (problem !== undefined) outcome.failed.push(new HivemindError(errorFromProblem(problem)))
      if (problem !== undefined) progress.failed(`${node}: ${outcome.failed.at(-1)?.message}`)
      if (value === undefined) continue
      if (!begun.has(node)) progress.hint(`(${node} is recording)`)
      begun.add(node)
      await write(value as unknown as RecordingValue, append, outcome)
      if (outcome.requests >= requestsMax) break
    }
  } finally {
    clearTimeout(timer)
    ended.abort()
  }
  if (begun.size === 0 && outcome.failed[0] !== undefined) throw outcome.failed[0]
}

async function write(value: RecordingValue, append: WriteContent, outcome: Outcome): Promise<void> {
  if ('dropped' in value) outcome.dropped += value.dropped
  else {
    await append(`${JSON.stringify(value.request)}\n`)
    outcome.requests++
    if (value.request.lacksBody === true) outcome.lackingBodies++
  }
}
