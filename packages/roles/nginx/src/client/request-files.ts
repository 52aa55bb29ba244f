/** Reads the requests of one route from recordings and access logs, and keeps count of the lines that it leaves out. */
import { createReadStream } from 'node:fs'
import { addAbortSignal, type Readable } from 'node:stream'
import { type Context, throwIfInterrupted, usageError } from '@hivemind/command'
import { queryRole } from '@hivemind/command/roles'
import { type RecordedRequest, recordedRequest } from '@hivemind/contracts'
import { linesOf, parseEntry } from './access-log.ts'
import { TimeSorter } from './timeline.ts'

export const fileOptions = {
  from: {
    kind: 'text',
    value: 'SITE',
    about: 'If the log records routes or hosts, use only the lines for this route or host. Defaults to ROUTE.'
  },
  header: {
    kind: 'text',
    value: '"NAME: VALUE"',
    repeats: true,
    about: 'Header to set on every request, such as credentials. An empty value removes the header.'
  }
} as const

/** How many bad lines and other sites are named for each file. */
const EXAMPLES_MAX = 3

type Input = Pick<Context['io'], 'stdin' | 'stop'>
type Headers = Readonly<Record<string, string>>

export class RequestFiles {
  /** How many lines were left out for each reason. */
  readonly skipped: Record<string, number> = {}
  /** Sentences about the first bad lines, and about files that break off. */
  readonly notes: string[] = []
  readonly #sites: readonly string[]
  readonly #headers: Headers
  readonly #io: Input

  /** @param sites - the lines of other routes and hosts are left out */
  constructor(sites: readonly string[], headers: readonly string[], io: Input) {
    this.#sites = sites
    this.#headers = Object.fromEntries(headers.map(parseHeader))
    this.#io = io
  }

  /** The requests of a file, ordered by time. @throws {HivemindError} HIVE_CLI_USAGE if the file has no request */
  async *read(path: string): AsyncGenerator<RecordedRequest> {
    const name = path === '-' ? 'stdin' : path
    const sorter = new TimeSorter()
    const problems = [] as string[]
    const others = new Set<string>()
    let number = 0
    let taken = 0
    const skip = (reason: string, problem?: string): void => {
      this.skipped[reason] = (this.skipped[reason] ?? 0) + 1
      if (problem === undefined || problems.length === EXAMPLES_MAX) return
      problems.push(`line ${number}: ${problem}`)
      this.notes.push(`${name}, ${problems.at(-1)}`)
    }
    try {
      for await (const line of linesOf(this.#open(path))) {
        number++
        if (line.trim() === '') continue
        const entry = parseEntry(line)
        if (typeof entry === 'string') skip('bad line', entry)
        else if (entry.site !== undefined && !this.#sites.includes(entry.site)) {
          skip('other site')
          if (others.size < EXAMPLES_MAX) others.add(entry.site)
        } else {
          const ready = sorter.add(entry, line.length)
          if (ready === null) skip('out of order', 'it is more than a minute earlier than lines before it')
          else taken++
          for (const request of ready ?? []) yield this.#withHeaders(request)
        }
      }
    } catch (error) {
      throwIfInterrupted(this.#io.stop, 'No request was sent.')
      if (taken === 0) throw usageError(`cannot read ${name}: ${(error as Error).message}`)
      this.notes.push(`${name} breaks off after line ${number}: ${(error as Error).message}`)
    }
    if (taken === 0) throw withoutRequests(name, problems, [...others])
    for (const request of sorter.rest()) yield this.#withHeaders(request)
  }

  #open(path: string): Readable {
    return addAbortSignal(this.#io.stop, path === '-' ? (this.#io.stdin as Readable) : createReadStream(path))
  }

  #withHeaders(request: RecordedRequest): RecordedRequest {
    const headers = Object.entries({ ...request.headers, ...this.#headers })
    return { ...request, headers: Object.fromEntries(headers.filter(([name]) => this.#headers[name] !== '')) }
  }
}

function withoutRequests(name: string, [problem]: readonly string[], others: readonly string[]): Error {
  if (others.length > 0)
    return usageError(`${name} has only requests for other sites: ${others.join(', ')}`, 'Choose one with --from.')
  return usageError(
    `${name} has no request${problem === undefined ? '' : `; ${problem}`}`,
    'Use a file written by hivemind route record, or an access log in the common or the combined format.'
  )
}

function parseHeader(text: string): readonly [string, string] {
  const colon = text.indexOf(':')
  const name = text.slice(0, Math.max(0, colon)).trim().toLowerCase()
  const value = Buffer.from(text.slice(colon + 1).trim()).toString('latin1')
  if (recordedRequest.shape.headers.safeParse({ [name]: value }).success) return [name, value]
  // The message does not quote the header, whose value may be a secret.
  throw usageError('--header: expected "NAME: VALUE" on one line')
}

/** Make a reader for the lines of one route. @throws {HivemindError} when there is no such route */
export async function filesFor(
  route: string,
  { from, header = [] }: { from: string | undefined; header: readonly string[] | undefined },
  context: Context
): Promise<RequestFiles> {
  const {
    item: { name, match }
  } = await queryRole<{ name: string; match: string }>(await context.client(), 'nginx', 'route-show', { route })
  const sites = from === undefined ? [name, match.replace(/\/.*/s, '')] : [from.toLowerCase()]
  return new RequestFiles(sites, header, context.io)
}

/** Such as `bad line: 12, other site: 3`. */
export const countsText = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .map(([name, count]) => `${name}: ${count}`)
    .join(', ')

/** @throws {HivemindError} HIVE_CLI_USAGE */
export function numberOption(name: string, text: string, least: number, most: number): number {
  const number = /^\d*\.?\d+x?$/.test(text) ? Number.parseFloat(text) : Number.NaN
  if (number >= least && number <= most) return number
  throw usageError(`--${name} ${text.slice(0, 40)}: expected a number from ${least} to ${most}, such as 2.5`)
}
