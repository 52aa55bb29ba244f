/**
 * HTTP requests to a provider. The token is only sent to the configured base URL: redirects are refused, and the links
 * to further pages that answers contain are not followed.
 */
import { hash } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { fetchOutside, retryAfterMs } from '@hivemind/system/outside'
import * as z from 'zod'

export interface ProviderErrorOptions {
  /** Whether the provider has certainly changed nothing. */
  readonly refused?: boolean
  /** How long the provider wants no more requests. */
  readonly retryMs?: number
  readonly status?: number
}

export class ProviderError extends Error {
  readonly refused: boolean
  readonly retryMs: number | null
  readonly status: number | null

  constructor(message: string, { refused = false, retryMs, status }: ProviderErrorOptions = {}) {
    super(message)
    this.refused = refused
    this.retryMs = retryMs ?? null
    this.status = status ?? null
  }
}

export interface HttpClientOptions {
  /** Base URL of the API with its version. */
  readonly url: string
  readonly token: string
  /** Name of the secret that the token is from. */
  readonly secret: string
  readonly signal: AbortSignal
  readonly timeoutMs: number
}

/** Used if the provider does not say when it takes requests again. */
const RETRY_MS = 10_000
const RETRY_MS_MAX = 3_600_000
const PAGES_MAX = 200
/** An action is polled at growing intervals, for about a minute. */
const POLL = { stepMs: 250, times: 20 } as const

/** Work that a provider does after it has answered. */
export interface Action {
  readonly id: number
  readonly isRunning: boolean
  readonly error: string | null
}

type Method = 'GET' | 'POST' | 'DELETE'

/** Tells credentials apart, and is too short to reveal a random token. */
export const fingerprintOf = (settings: unknown, token: string): string =>
  hash('sha256', JSON.stringify([settings, token])).slice(0, 8)

export class HttpClient {
  readonly #options: HttpClientOptions

  constructor(options: HttpClientOptions) {
    this.#options = options
  }

  get fingerprint(): string {
    return fingerprintOf(this.#options.url, this.#options.token)
  }

  /** @throws {ProviderError} */
  async request<Schema extends z.ZodType>(
    method: Method,
    path: string,
    schema: Schema,
    body?: object
  ): Promise<z.output<Schema>> {
    const what = `${method} ${path.replace(/\?.*/, '')}`
    const response = await this.#send(method, path, body).catch((error: Error) => {
      throw new ProviderError(`${what}: no answer: ${error.message}`)
    })
    const text = await response.text()
    if (!response.ok) throw errorOf(what, response, text, this.#options.secret)
    const read = schema.safeParse(parseJson(text))
    if (read.success) return read.data
    const [issue] = read.error.issues
    throw new ProviderError(`${what}: unexpected answer: ${issue?.path.join('.')}: ${issue?.message}`)
  }

  /** Start an action whose answer does not matter. */
  async post(path: string, body?: object): Promise<void> {
    await this.request('POST', path, z.unknown(), body)
  }

  /**
   * Start an action whose result the caller observes in another way, so an answer without an action is no error.
   *
   * @returns a function that asks for the state of the action, and words it; null without an action
   */
  async begin(path: string, schema: z.ZodType<Action>, body?: object): Promise<(() => Promise<string>) | null> {
    const begun = schema.safeParse(await this.request('POST', path, z.unknown(), body)).data
    if (begun === undefined) return null
    return async () => {
      const { id, isRunning, error } = begun.isRunning
        ? await this.request('GET', `/actions/${begun.id}`, schema)
        : begun
      if (isRunning) return `action ${id} is still running`
      return error === null ? `action ${id} has succeeded` : `action ${id} has failed: ${error}`
    }
  }

  /** Start an action, and wait for its end. @throws {ProviderError} also when it fails or takes too long */
  async perform(path: string, body: object, schema: z.ZodType<Action>): Promise<void> {
    let action = await this.request('POST', path, schema, body)
    for (let polls = 1; action.isRunning; polls++) {
      if (polls > POLL.times) throw new ProviderError(`POST ${path}: action ${action.id} is still running`)
      await setTimeout(polls * POLL.stepMs, undefined, { signal: this.#options.signal })
      action = await this.request('GET', `/actions/${action.id}`, schema)
    }
    if (action.error !== null) throw new ProviderError(`POST ${path}: action ${action.id} has failed: ${action.error}`)
  }

  async exists(path: string): Promise<boolean> {
    return await this.request('GET', path, z.unknown()).then(
      () => true,
      (error: unknown) => {
        if (error instanceof ProviderError && error.status === 404) return false
        throw error
      }
    )
  }

  /** Delete something that may be gone already. */
  async delete(path: string): Promise<void> {
    await this.request('DELETE', path, z.unknown()).catch((error: unknown) => {
      if (!(error instanceof ProviderError) || error.status !== 404) throw error
    })
  }

  async #send(method: Method, path: string, body?: object): Promise<Response> {
    const { url, token, signal, timeoutMs } = this.#options
    return await fetchOutside(`${url.replace(/\/+$/, '')}${path}`, {
      method,
      signal: AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]),
      headers: { authorization: `Bearer ${token}`, 'content-type': 'application/json' },
      ...(body === undefined ? {} : { body: JSON.stringify(body) })
    })
  }
}

/** The schema of a page whose rows are in the field `key`. Its result has them as `rows`. */
export function pageOf<Row, Shape extends z.ZodRawShape>(
  key: string,
  row: z.ZodType<Row>,
  others: Shape
): z.ZodType<z.output<z.ZodObject<Shape>> & { readonly rows: readonly Row[] }> {
  const page = z.object({ ...others, [key]: z.array(row) }) as z.ZodType<Record<string, unknown>>
  return page.transform(found => ({ ...found, rows: found[key] })) as never
}

/** Read all pages. @param next - reads a page, and returns the mark of the next one, or null after the last */
export async function readPages<Row, Mark>(
  first: Mark,
  next: (mark: Mark) => Promise<{ readonly rows: readonly Row[]; readonly next: Mark | null }>
): Promise<readonly Row[]> {
  const rows: Row[] = []
  let mark: Mark | null = first
  for (let pages = 0; mark !== null; pages++) {
    if (pages === PAGES_MAX) throw new ProviderError(`the list has more than ${PAGES_MAX} pages`)
    const page = await next(mark)
    rows.push(...page.rows)
    mark = page.next
  }
  return rows
}

function errorOf(what: string, { status, headers }: Response, text: string, secret: string): ProviderError {
  const advice = status === 401 ? `; check the token in the secret ${secret}` : ''
  const message = `${what}: ${status} ${text.replaceAll(/\s+/g, ' ').slice(0, 200)}${advice}`
  if (status === 429) return new ProviderError(message, { status, refused: true, retryMs: retryMsOf(headers) })
  // A redirect, 408 and 409 may be about a request that was carried out.
  const refused = status >= 400 && status < 500 && status !== 408 && status !== 409
  return new ProviderError(message, { status, refused })
}

/**
 * `RateLimit-Reset`, in seconds since 1970, may be when the whole quota is back, an hour after the next request is
 * allowed, so it only shortens the pause.
 */
export function retryMsOf(headers: Headers, now = Date.now()): number {
  const reset = headers.get('ratelimit-reset')
  const untilReset = reset === null ? RETRY_MS : Math.min(Number(reset) * 1_000 - now, RETRY_MS)
  const ms = retryAfterMs(headers.get('retry-after'), now) ?? untilReset
  return Number.isFinite(ms) ? Math.min(Math.max(ms, 1_000), RETRY_MS_MAX) : RETRY_MS
}

function parseJson(text: string): unknown {
  try {
    return text === '' ? null : JSON.parse(text)
  } catch {
    return undefined
  }
}
