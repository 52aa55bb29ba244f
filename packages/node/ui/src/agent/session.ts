/**
 * Signing in, and calls of the API with the token of the session.
 *
 * The token is in `localStorage`, not in a cookie: a browser sends cookies to every port of a host, and also for pages
 * of other sites. The page makes the secret itself and sends only its hash, as the command line does.
 */
import type { Problem, Reply } from '@hivemind/api'

/** The path below which a proxy serves the agent, such as `/hive`; empty without one. */
export const BASE = location.pathname.replace(/\/ui\/[^/]*$/, '')
/** One host may have several clusters below different paths, and none must get the token of another. */
const KEY = `hivemind-session${BASE}`
/** In the storage of a tab: the view that it showed when its session ended. */
const VIEW = `hivemind-view${BASE}`
/** The lifetime of a session that began with a login link. It is the same as with single sign-on. */
const SESSION_MS = 12 * 3_600_000
const LOGIN = /hml_([a-z0-9.-]{1,63})_[A-Za-z0-9_-]{43}/
const ACCESS_TOKEN = /^hma_[a-z0-9.-]{1,63}_[A-Za-z0-9_-]{43}$/
/** Marks a token that somebody pasted. It may be in use elsewhere, so signing out only forgets it. */
const PASTED = 'pasted '
/** Also what `hivemind ui` answers when it has lost its agent. */
const UNREACHED = 'HIVE_AGENT_UNREACHABLE'
/** A role tells of an unknown object only by this exit code. */
const EXIT_NOT_FOUND = 5
/** Replaces the agent's hint, which may advise a retry. */
const IN_DOUBT = 'The change may still have been applied, or may follow. A second try could make it twice.'

export class ApiError extends Error {
  /** 0 when the agent was not reached. */
  readonly status: number
  readonly code: string
  readonly hint: string
  readonly issue: Problem['issue']
  /** The losses for which a change was refused. */
  readonly losses: NonNullable<Problem['losses']>

  constructor(
    status: number,
    code: string,
    message: string,
    hint = '',
    { issue, losses = [] }: Pick<Problem, 'issue' | 'losses'> = {}
  ) {
    super(message)
    this.status = status
    this.code = code
    this.hint = hint
    this.issue = issue
    this.losses = losses
  }
}

export interface SignOn {
  /** The page of the provider. */
  readonly url: string
  readonly code: string
  /** Resolves when the person is signed in. */
  readonly done: Promise<void>
}

const listeners = new Set<() => void>()

function tell(): void {
  if (isSignedIn()) sessionStorage.removeItem(VIEW)
  else if (location.hash.startsWith('#/')) sessionStorage.setItem(VIEW, location.hash)
  for (const listener of [...listeners]) listener()
}
addEventListener('storage', ({ key }) => {
  if (key === KEY || key === null) tell()
})

const stored = (): string | null => localStorage.getItem(KEY)

function store(session: string | null): void {
  if (session === null) localStorage.removeItem(KEY)
  else localStorage.setItem(KEY, session)
  tell()
}

export const isSignedIn = (): boolean => stored() !== null

/** Hear when a session begins or ends, in any tab. @returns a function that ends it */
export function onSession(listener: () => void): () => void {
  listeners.add(listener)
  return () => {
    listeners.delete(listener)
  }
}

/** Call the API. A token that is no longer valid ends the session. @throws {ApiError} */
export async function agentFetch(path: string, init: RequestInit = {}): Promise<Response> {
  const session = stored()
  try {
    return await send(path, init, session)
  } catch (error) {
    if (error instanceof ApiError && error.status === 401 && session !== null && session === stored()) store(null)
    throw error
  }
}

async function send(path: string, init: RequestInit, session: string | null): Promise<Response> {
  const headers = new Headers(init.headers)
  if (session !== null) headers.set('authorization', `Bearer ${session.replace(PASTED, '')}`)
  if (init.body !== undefined) headers.set('content-type', 'application/json')
  const address = location.origin + BASE + path // Without the origin, a path that begins with // would name a host.
  const response = await fetch(address, { ...init, headers, cache: 'no-store' }).catch(() => {
    init.signal?.throwIfAborted()
    throw unreached(init)
  })
  if (response.ok) return response
  const {
    code = 'HIVE_API_INTERNAL',
    detail = `the response has status ${response.status}`,
    hint,
    changed,
    exit,
    issue,
    losses
  } = Object(await response.json().catch(() => null)) as Partial<Problem>
  if (code === UNREACHED) throw unreached(init)
  const advice = changed === 'unknown' && isWrite(init) ? IN_DOUBT : hint
  throw new ApiError(exit === EXIT_NOT_FOUND ? 404 : response.status, code, detail, advice, { issue, losses })
}

const isWrite = ({ method = 'GET' }: RequestInit): boolean => method !== 'GET'

const unreached = (init: RequestInit): ApiError =>
  new ApiError(0, UNREACHED, 'the agent does not answer', isWrite(init) ? IN_DOUBT : '')

/** A call that needs no token. */
async function post<Answer>(path: string, body: object, signal: AbortSignal | null = null): Promise<Answer> {
  return (await (await send(path, { method: 'POST', body: JSON.stringify(body), signal }, null)).json()) as Answer
}

/** Sign in with the login in the address, if it has one, and take it out of the address. @throws {ApiError} */
export async function takeLoginLink(): Promise<void> {
  const { hash, origin, pathname } = location
  if (hash === '' || hash.startsWith('#/')) return
  history.replaceState(null, '', origin + pathname + (sessionStorage.getItem(VIEW) ?? ''))
  if (LOGIN.test(hash)) await signIn(hash)
}

/** @param text - a login link or an access token. @throws {ApiError} */
export async function signIn(text: string): Promise<void> {
  const [login, name = ''] = LOGIN.exec(text) ?? []
  if (login === undefined) return await useAccessToken(text.trim())
  const { token, hash } = await newToken(name)
  await post('/v1/login', { login, hash, ttlMs: SESSION_MS })
  store(token)
}

async function useAccessToken(token: string): Promise<void> {
  if (!ACCESS_TOKEN.test(token)) {
    const hint = 'Copy the whole link again. To create a new link: hivemind person link NAME.'
    throw new ApiError(400, 'HIVE_API_BAD_REQUEST', 'this is neither a login link nor an access token', hint)
  }
  await send('/v1/access', {}, token)
  store(PASTED + token)
}

/** Begin to sign in at the OpenID provider of the cluster. @throws {ApiError} */
export async function beginSignOn(signal: AbortSignal): Promise<SignOn> {
  const {
    item: { id, name, url, code }
  } = await post<Reply<'sign-on-begin'>>('/v1/sign-on', {}, signal)
  if (!/^https?:\/\//i.test(url))
    throw new ApiError(502, 'HIVE_SIGN_ON', `the provider returned an address that is not a web page: ${url}`)
  const { token, hash } = await newToken(name)
  const finish = async (): Promise<void> => {
    for (;;) {
      const { item } = await post<Reply<'sign-on-finish'>>(`/v1/sign-on/${id}`, { hash }, signal)
      if (item.token !== null) return store(token)
    }
  }
  return { url, code, done: finish() }
}

/** Forget the token, and revoke it. @throws {ApiError} when it is forgotten, but stays valid until it expires */
export async function signOut(): Promise<void> {
  const session = stored()
  store(null)
  if (session === null || session.startsWith(PASTED)) return
  await send('/v1/logout', { method: 'POST', body: '{}', keepalive: true }, session).catch((error: unknown) => {
    if (!(error instanceof ApiError) || error.status !== 401) throw error
  })
}

/** The format of `access-token.ts` in `@hivemind/api`, which needs the modules of Node. */
async function newToken(name: string): Promise<{ readonly token: string; readonly hash: string }> {
  const secret = crypto.getRandomValues(new Uint8Array(32))
  const digest = await crypto.subtle.digest('SHA-256', await crypto.subtle.digest('SHA-256', secret))
  const text = btoa(String.fromCharCode(...secret))
    .replaceAll('+', '-')
    .replaceAll('/', '_')
    .replaceAll('=', '')
  const hash = [...new Uint8Array(digest)].map(byte => byte.toString(16).padStart(2, '0')).join('')
  return { token: `hma_${name}_${text}`, hash }
}
