/**
 * What a revoked token or a removed person has left in use. Only the admin knows whether a token has leaked or is
 * merely replaced, so this is a list with commands, and neither a problem nor an automatic removal.
 */
import type { Client, Reply, Resource } from '@hivemind/api'
import { isActor, SETUP_TOKEN_PREFIX } from '@hivemind/api/internal'
import { HivemindError, readScope } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { Leftover, RevokedActor } from '@hivemind/command/clients'
import { ROLE_CLIENTS } from '../generated/role-clients.ts'
import { lacksField, writtenAtOlderAgent } from '../previous.ts'

/** A person or an access token, as it was before its removal. */
type Subject = Pick<Resource, 'kind' | 'name' | 'definition'>

/** The kinds of the core that give access or run code. */
const REMOVALS = { 'access-token': 'access-token revoke', person: 'person remove', process: 'process remove' } as const
/** The entries that one search takes. */
const INDEXES_MAX = 500

function actorOf({ kind, name, definition: { owner } }: Subject): string {
  if (kind === 'person') return `person:${name}`
  return owner ? `person:${String(owner)}` : `token:${name}`
}

function enteredBy({ definition }: Subject): readonly string[] {
  const scope = readScope(definition['scope'])
  if (scope !== null) return scope.grants.includes('exec') ? scope.apps : []
  return definition['permission'] === 'admin' ? ['*'] : []
}

/** @returns those of the entries that the log still has, and that the actor wrote */
async function writtenBy(client: Client, actor: string, indexes: readonly number[]): Promise<readonly number[]> {
  const written: number[] = []
  const query = { actor, indexes: indexes.join(), limit: indexes.length, preview: 'true' } as const
  try {
    for (let through: number | null = Math.max(...indexes); through !== null;) {
      const { items, page }: Reply<'log-search'> = await client.call('log-search', { query: { ...query, through } })
      written.push(...items.map(({ index }) => index))
      through = page.next
    }
    return written
  } catch (error) {
    if (lacksField(error)) return await writtenAtOlderAgent(client, actor, indexes)
    throw error
  }
}

function revokedActor(client: Client, subject: Subject): RevokedActor {
  const actor = actorOf(subject)
  return {
    actor,
    entered: enteredBy(subject),
    async wrote(items, indexOf) {
      const indexes = items.map(indexOf).filter(index => index > 0)
      const written = new Set<number>()
      for (let at = 0; at < indexes.length; at += INDEXES_MAX)
        for (const index of await writtenBy(client, actor, indexes.slice(at, at + INDEXES_MAX))) written.add(index)
      return items.filter(item => written.has(indexOf(item)))
    }
  }
}

async function coreLeftovers(client: Client, { actor, wrote }: RevokedActor): Promise<readonly Leftover[]> {
  const found: Leftover[] = []
  for (const [kind, command] of Object.entries(REMOVALS)) {
    const { items } = await client.call('resource-list', { query: { kind } })
    const created = await wrote(items, ({ createdIndex }) => createdIndex)
    const others = items.filter(one => one.changedIndex !== one.createdIndex && !created.includes(one))
    for (const one of [...created, ...(await wrote(others, ({ changedIndex }) => changedIndex))]) {
      const what = `the ${kind} ${one.name}${created.includes(one) ? '' : ', unless you undo what it has changed there'}`
      found.push({ what, command: `hivemind ${command} ${one.name}` })
    }
  }
  const joinTokens = (await client.call('join-token-list')).items.filter(({ status }) => status === 'usable')
  for (const { id } of await wrote(joinTokens, ({ createdIndex }) => createdIndex))
    found.push({ what: `the join token ${id}`, command: `hivemind join-token revoke ${id}` })
  for (const { name } of (await client.call('cron-list')).items.filter(job => isActor(job.actor, actor)))
    found.push({ what: `the cron job ${name}`, command: `hivemind cron remove ${name}` })
  return found
}

/** A token of `setup` is named after an account and a computer, so only the admin can tell whose it is. */
async function setupTokens(client: Client): Promise<readonly Leftover[]> {
  const { items } = await client.call('resource-list', { query: { kind: 'access-token' } })
  return items
    .filter(({ name, definition }) => name.startsWith(SETUP_TOKEN_PREFIX) && !definition['owner'])
    .map(({ name }) => ({
      what: 'an admin token from hivemind setup, which belongs to no person, if that computer is theirs',
      command: `hivemind access-token revoke ${name}`
    }))
}

export interface LeftoverReport {
  /** Null if they could not be listed, as when callers revoke their own token. */
  readonly leftovers: readonly Leftover[] | null
  readonly notes: readonly string[]
}

/** Call this after the revocation, so that nothing delays it, and the token can add nothing to the list. */
export async function findLeftovers(client: Client, subject: Subject): Promise<LeftoverReport> {
  const revoked = revokedActor(client, subject)
  const { actor } = revoked
  const search = `all its changes: hivemind log search --actor ${actor}`
  const finders = [
    ...(subject.kind === 'person' ? [setupTokens] : []),
    coreLeftovers,
    ...(await ROLE_CLIENTS.extensionsOf('access-token revoke'))
  ]
  const leftovers: Leftover[] = []
  try {
    for (const find of finders) leftovers.push(...(await find(client, revoked)))
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    return { leftovers: null, notes: [`cannot list what ${actor} left in use: ${error.message}`, search] }
  }
  const heading =
    `${actor} left these behind, and they are still in use. If you do not trust them, as ` +
    'after a leak, run these in order:'
  const lines = leftovers.flatMap(({ what, command }) => [`  # ${what}`, `  ${command}`])
  return { leftovers, notes: [...(lines.length === 0 ? [] : [heading]), ...lines, search] }
}

export function printLeftovers({ progress, output }: Context, { notes }: LeftoverReport): void {
  if (output.form === 'table') for (const note of notes) progress.print(note)
}
