/**
 * The handlers for single sign-on: a person signs in at an OpenID provider, and the person's groups there decide the
 * permission in the cluster.
 *
 * The agent uses the device authorization grant (RFC 8628). So the person's machine needs no browser, and the provider
 * needs no redirect address.
 */
import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorOf } from '@hivemind/api/internal'
import { HivemindError } from '@hivemind/base'
import {
  checkVoterOnly,
  PERSON_KIND,
  type Permission,
  permissionOfGroups,
  type Resource,
  readProvider,
  type SignOnProvider,
  TOKEN_KIND
} from '@hivemind/control'
import { fetchOutside } from '@hivemind/system/outside'
import type { Configuration, CustomFetch } from 'openid-client'
import { timeText } from '../../../os/time.ts'
import { type Call, type HandlersOf, one } from '../../call/call.ts'
import { catchUp, draft, newResourceId, proposeOne, waitForApplied } from '../../call/write-commands.ts'
import { type Claims, failureText, groupsText, identify, userNameOf } from './sign-on-claims.ts'

interface Pending {
  readonly name: string
  readonly provider: SignOnProvider
  readonly claims: Promise<Claims>
  /** Ends the requests to the provider. */
  readonly stop: AbortController
  /** When a client last polled for the result. */
  askedAt: number
}

/** Anybody can begin a sign-on without a token, so the number of unfinished ones is limited. */
const PENDING_MAX = 64
/** The lifetime of the token. It is short, because the cluster does not notice when the person leaves a group. */
const SESSION_MS = 12 * 3_600_000
/** A poll is answered this long before the deadline of its call. */
const MARGIN_MS = 1_000
/** The longest wait of one poll, since connections without a token are closed soon. The client then polls again. */
const WAIT_MS = 5_000
/** A sign-on that was not polled for this long may be dropped to make room for a new one. */
const ABANDONED_MS = 30_000
/** How long a sign-on is kept after its code has expired, since the person may have confirmed it at the last moment. */
const LATE_MS = 60_000
const LOOPBACK = /^(127\.\d+\.\d+\.\d+|\[::1\]|localhost)$/

const pending = new Map<string, Pending>()
/** The number of sign-ons that still wait for the provider's first response. They count towards the limit. */
let beginning = 0

export const handlers: HandlersOf<'sign-on'> = {
  async 'sign-on-begin'(call) {
    const { node } = call
    const provider = readProvider(node.control())
    if (provider === null)
      throw forbidden('the cluster has no single sign-on provider', 'An admin can set one: hivemind auth provider.')
    const denied = checkVoterOnly(node.control(), node.view().self, 'sign people in')
    if (denied !== null) throw new HivemindError(denied)
    const oidc = await import('openid-client')
    makeRoom()
    beginning++
    const id = randomBytes(32).toString('base64url')
    const name = `sso-${randomBytes(4).toString('hex')}`
    try {
      const configuration = await configure(oidc, provider)
      const device = await oidc.initiateDeviceAuthorization(configuration, { scope: provider.scope })
      const ms = device.expires_in * 1_000
      const stop = new AbortController()
      const signal = AbortSignal.any([AbortSignal.timeout(ms), stop.signal])
      const claims = oidc
        .pollDeviceAuthorizationGrant(configuration, device, undefined, { signal })
        .then(tokens => tokens.claims() ?? {})
      claims.catch(() => {}) // The client gets the error with its next poll.
      pending.set(id, { name, provider, claims, stop, askedAt: performance.now() })
      setTimeout(() => pending.delete(id), ms + LATE_MS).unref()
      const { verification_uri: page, verification_uri_complete: url = page, user_code: code } = device
      return one(call, 'SignOnBegun', { id, name, url, code, expiresAt: timeText(node.now() + ms) })
    } catch (cause) {
      throw providerError(provider, cause)
    } finally {
      beginning--
    }
  },

  async 'sign-on-finish'(call) {
    const {
      params: { id },
      body: { hash },
      deadlineMs,
      node
    } = call
    const found = pending.get(id)
    // A node that does not vote has delegated the beginning to a voter. This error delegates the poll as well.
    const denied = found === undefined ? checkVoterOnly(node.control(), node.view().self, 'sign people in') : null
    if (denied !== null) throw new HivemindError(denied)
    if (found === undefined) throw forbidden('there is no such sign-on, or it has expired')
    found.askedAt = performance.now()
    const waited = sleep(Math.min(WAIT_MS, Math.max(0, deadlineMs - MARGIN_MS)), null, { ref: false })
    const claims = await Promise.race([found.claims, waited]).catch(cause => {
      pending.delete(id)
      throw providerError(found.provider, cause)
    })
    if (claims === null) return one(call, 'SignOnFinished', { token: null })
    pending.delete(id)
    return one(call, 'SignOnFinished', { token: await admit(call, found, claims, hash) })
  }
}

/** @throws {HivemindError} HIVE_BUSY */
function makeRoom(): void {
  if (pending.size + beginning < PENDING_MAX) return
  for (const [id, { askedAt, stop }] of pending) {
    if (performance.now() - askedAt < ABANDONED_MS) continue
    stop.abort()
    pending.delete(id)
  }
  const people = pending.size + beginning
  if (people >= PENDING_MAX)
    throw new HivemindError(errorOf('HIVE_BUSY', `too many sign-ins in progress on this agent: ${people}`))
}

/** The library sends only forms. */
const fetchFromProvider: CustomFetch = async (url, { method, headers, body, signal }) =>
  await fetchOutside(url, { method, headers, body: body?.toString(), signal })

async function configure(oidc: typeof import('openid-client'), provider: SignOnProvider): Promise<Configuration> {
  const issuer = new URL(provider.issuer)
  const isLocal = issuer.protocol === 'http:' && LOOPBACK.test(issuer.hostname)
  return await oidc.discovery(issuer, provider.clientId, undefined, oidc.None(), {
    // Without our proxy, Node's `fetch` stays, which an admin may have given one with NODE_USE_ENV_PROXY.
    ...(process.env['HIVEMIND_PROXY'] && { [oidc.customFetch]: fetchFromProvider }),
    // Signatures are checked too, not only the connection to the provider.
    execute: [oidc.enableNonRepudiationChecks, ...(isLocal ? [oidc.allowInsecureRequests] : [])]
  })
}

/** Create the person or update the permission, then the token. */
async function admit(call: Call<'sign-on-finish'>, { name, provider }: Pending, claims: Claims, hash: string) {
  const { node } = call
  const permission = permissionOfGroups(provider, claims[provider.claim])
  if (permission === null) {
    const message = `${userNameOf(claims).slice(0, 200)} is in none of the groups that may use this cluster`
    const hint =
      'An admin must enter the groups exactly as the provider sends them: hivemind auth provider ISSUER --groups ' +
      'GROUP=PERMISSION.'
    throw forbidden(`${message}; ${groupsText(provider, claims)}`, hint)
  }
  await catchUp(call)
  const { subject, name: person, person: before } = identify(node.control(), provider.issuer, claims)
  if (before === undefined) await write(call, person, PERSON_KIND, person, { permission, subject })
  else if (before.definition['permission'] !== permission) await change(call, before, person, { permission, subject })
  const expiresAt = node.now() + SESSION_MS
  const written = await write(call, person, TOKEN_KIND, name, { hash, permission, owner: person, expiresAt })
  return { ...written, name, person, permission, expiresAt: timeText(expiresAt) }
}

/** The provider vouches for the person, so the entry needs no other permission. */
const vouched = (call: Call<'sign-on-finish'>, person: string): Call<'sign-on-finish'> => ({
  ...call,
  caller: { ...call.caller, actor: `person:${person}`, permission: 'admin' satisfies Permission }
})

async function write(
  call: Call<'sign-on-finish'>,
  person: string,
  kind: string,
  name: string,
  definition: Record<string, string | number>
) {
  const id = newResourceId()
  const by = vouched(call, person)
  const body = { id, kind, name, definition, tags: {}, parent: '', keys: [] }
  const written = await proposeOne(by, draft(by, 'resource-created', body, { reason: 'single sign-on' }))
  await waitForApplied(call, written.index)
  return written
}

async function change(
  call: Call<'sign-on-finish'>,
  { id, name, tags, parent, keys, version: from }: Resource,
  person: string,
  definition: Record<string, string>
): Promise<void> {
  const by = vouched(call, person)
  const body = { id, name, tags, parent, keys, from, definition }
  await proposeOne(by, draft(by, 'resource-changed', body, { reason: 'single sign-on' }))
}

const forbidden = (message: string, hint?: string): HivemindError =>
  new HivemindError(errorOf('HIVE_API_FORBIDDEN', message, hint === undefined ? {} : { hint }))

const providerError = ({ issuer }: SignOnProvider, cause: unknown): HivemindError =>
  new HivemindError(errorOf('HIVE_SIGN_ON', `${issuer}: ${failureText(cause)}`), { cause })
