/**
 * Copies the users that `auth` names from the private part of a service to a secret of their own. So balancers read
 * names and hashes, and nothing else of the application. A route admits nobody until its secret exists.
 */
import { hashCostRefusal, listUsers, type PrivatePart, parseUsers, type RouteUser } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { supportsRouteAccess } from '../compat.ts'
import type { Release } from '../kinds.ts'
import type { PrivateParts, WantedService } from '../releases/draft.ts'
import { readSecret, type SecretStore } from '../secrets.ts'
import { ownValue, type ServiceVersion, servicesOf } from '../state/applications.ts'
import { currentRelease } from '../state/history.ts'
import { usersSecretName } from '../state/names.ts'
import { Snapshot } from '../state/snapshot.ts'
import type { View } from '../view.ts'
import { readPrivateParts } from './private-parts.ts'

const RETRY_MS = 2_000

/** @throws {SyntaxError} */
const usersIn = ({ secrets }: PrivatePart, name: string): string =>
  parseUsers(Buffer.from(ownValue(secrets, name) ?? '', 'base64').toString())

const namesIn = ({ spec }: Pick<WantedService, 'spec'>): string[] =>
  [...new Set(spec.routes.flatMap(({ auth }) => auth ?? []))]

export function usersRefusals (services: readonly WantedService[], view: View): string[] {
  return services.flatMap(service => namesIn(service).flatMap(name => {
    if (!supportsRouteAccess(view))
      return `service ${service.name}: release 0.1.4 knows no auth; upgrade all nodes, and run: hivemind upgrade finish`
    try {
      if (name !== '') usersIn(service.private, name)
      return []
    } catch (error) { return `service ${service.name}: the secret ${name} of auth: ${(error as Error).message}` }
  }))
}

/** An invalid secret has no users here, because `usersRefusals` reports it. */
function validUsersIn (part: PrivatePart | undefined, name: string): readonly RouteUser[] {
  try {
    return part === undefined ? [] : listUsers(usersIn(part, name))
  } catch { return [] }
}

/** Only a file or a variable brings new hashes. Other orders repeat a stored release, which must remain possible. */
export function newHashRefusals (
  origin: Release['origin'], services: readonly WantedService[], present: readonly ServiceVersion[], parts: PrivateParts
): string[] {
  if (origin !== 'apply' && origin !== 'env') return []
  const stored = present.flatMap(one => namesIn(one).flatMap(name => validUsersIn(parts.get(one.secret), name)))
  return services.flatMap(service => namesIn(service).flatMap(name => {
    const refusal = hashCostRefusal(validUsersIn(service.private, name), stored)
    return refusal === null ? [] : `service ${service.name}: the secret ${name} of auth: ${refusal}`
  }))
}

/** A rollback restores the secrets of its release, and so users that were removed. Each line completes "this ...". */
export function returningUsers (
  services: readonly WantedService[], present: readonly ServiceVersion[], parts: PrivateParts
): string[] {
  const differs = (name: string, { secrets }: PrivatePart): boolean => present.some(({ secret }) =>
    ![undefined, ownValue(secrets, name)].includes(ownValue(parts.get(secret)?.secrets ?? {}, name)))
  return services.flatMap(one => one.spec.routes.filter(({ auth }) => auth && differs(auth, one.private)))
    .map(({ host, path }) => `restores the earlier users and passwords of ${host}${path}, also those removed since`)
}

/** The secret of a private part, and the name of the users in it. */
interface Source { readonly secret: string, readonly auth: string }

/** By the name of the copy. A release on trial overrides the one that serves. */
const sourcesIn = (view: View): ReadonlyMap<string, Source> =>
  new Map([...new Snapshot(view).applications].flatMap(([name, application]) =>
    [application.app.serving, currentRelease(application.app)].flatMap(release => servicesOf(application, release))
      .flatMap(({ spec, secret }) =>
        spec.routes.flatMap(({ auth }) => auth ? [[usersSecretName(name, auth), { secret, auth }] as const] : []))))

async function readUsers (source: Source, store: SecretStore): Promise<string> {
  const part = (await readPrivateParts(store, [source])).get(source.secret)
  if (part === undefined) throw new Error('the secret of its service cannot be read')
  return usersIn(part, source.auth)
}

export class UserSecrets {
  /** The users of each copy and source. A source never changes, so it is parsed once. */
  #copied: ReadonlyMap<string, string> = new Map()
  #isSettled = true

  get isSettled (): boolean { return this.#isSettled }

  async write (context: SecretStore & Pick<Context<unknown, View>, 'view' | 'again' | 'log'>): Promise<void> {
    const [sources, copied] = [sourcesIn(context.view), new Map<string, string>()]
    for (const [name, source] of sources) {
      const key = `${name} ${source.secret}`
      try {
        const users = this.#copied.get(key) ?? await readUsers(source, context)
        // Somebody may remove the copy. The agent caches what a role has read, and has it reconcile when that changes.
        if (users !== await readSecret(context, name, text => text)) await context.writeSecret(name, users, ['nginx'])
        copied.set(key, users)
      } catch (error) {
        if (this.#isSettled) context.log('warn', `secret ${name} cannot be written yet: ${(error as Error).message}`)
        context.again(Date.now() + RETRY_MS)
      }
    }
    this.#copied = copied
    this.#isSettled = copied.size === sources.size
  }
}
