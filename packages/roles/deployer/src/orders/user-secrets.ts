/**
 * Copies the users that `auth` names from the private part of a service to a secret of their own. So balancers read
 * names and hashes, and nothing else of the application. A route admits nobody until its secret exists.
 */

import type { Context } from '@hivemind/role'
import { usersIn } from '../checks/access.ts'
import { readSecret, type SecretStore } from '../secrets.ts'
import { servicesOf } from '../state/applications.ts'
import { currentRelease } from '../state/history.ts'
import { usersSecretName } from '../state/names.ts'
import { Snapshot } from '../state/snapshot.ts'
import type { View } from '../view.ts'
import { readPrivateParts } from './private-parts.ts'

const RETRY_MS = 2_000

/** The secret of a private part, and the name of the users in it. */
interface Source {
  readonly secret: string
  readonly auth: string
}

/** By the name of the copy. A release on trial overrides the one that serves. */
const sourcesIn = (view: View): ReadonlyMap<string, Source> =>
  new Map(
    [...new Snapshot(view).applications].flatMap(([name, application]) =>
      [application.app.serving, currentRelease(application.app)]
        .flatMap(release => servicesOf(application, release))
        .flatMap(({ spec, secret }) =>
          spec.routes.flatMap(({ auth }) => (auth ? [[usersSecretName(name, auth), { secret, auth }] as const] : []))
        )
    )
  )

async function readUsers(source: Source, store: SecretStore): Promise<string> {
  const part = (await readPrivateParts(store, [source])).get(source.secret)
  if (part === undefined) throw new Error('the secret of its service cannot be read')
  return usersIn(part, source.auth)
}

export class UserSecrets {
  /** The users of each copy and source. A source never changes, so it is parsed once. */
  #copied: ReadonlyMap<string, string> = new Map()
  #isSettled = true

  get isSettled(): boolean {
    return this.#isSettled
  }

  async write(context: SecretStore & Pick<Context<unknown, View>, 'view' | 'again' | 'log'>): Promise<void> {
    const sources = sourcesIn(context.view)
    const copied = new Map<string, string>()
    for (const [name, source] of sources) {
      const key = `${name} ${source.secret}`
      try {
        const users = this.#copied.get(key) ?? (await readUsers(source, context))
        // Somebody may remove the copy. The agent caches what a role has read, and has it reconcile when that changes.
        if (users !== (await readSecret(context, name, text => text))) await context.writeSecret(name, users, ['nginx'])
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
