/**
 * What a revoked token or a removed person has left in use. Only the admin knows whether a token has leaked or is
 * merely replaced, so this is a list with commands, and neither a problem nor an automatic removal.
 */
import type { Client, Resource } from '@hivemind/api'
import { isActor, SETUP_TOKEN_PREFIX } from '@hivemind/api/internal'
import { HivemindError, readScope } from '@hivemind/base'
import type { Context } from '@hivemind/command'
import type { Leftover, RevokedActor } from '@hivemind/command/clients'
import { ROLE_CLIENTS } from '../generated/role-clients.ts'

/** A person or an access token, as it was before its removal. */
type Subject = Pick<Resource, 'kind' | 'name' | 'definition'>

/** The kinds of the core that give access or run code. */
const REMOVALS = { 'access-token': 'access-token revoke', person: 'person remove', process: 'process remove' } as const
const PARALLEL_READS = 32

function actorOf({ kind, name, definition: { owner } }: Subject): string {
  if (kind === 'person') return `person:${name}`
  return owner ? `person:${String(owner)}` : `token:${name}`
}

function enteredBy({ definition }: Subject): readonly string[] {
  const scope = readScope(definition['scope'])
  if (scope !== null) return scope.grants.includes('exec') ? scope.apps : []
  return definition['permission'] === 'admin' ? ['*'] : []
}

/** @returns empty if the log no longer has the entry */
async function authorAt(client: Client, index: number): Promise<string> {
  try {
    return (await client.call('log-show', { params: { index } })).item.actor ?? ''
  } catch (error) {
    if (error instanceof HivemindError && ['HIVE_LOG_COMPACTED', 'HIVE_NOT_FOUND'].includes(error.code)) return ''
    throw error
  }
}

function revokedActor(client: Client, subject: Subject): RevokedActor {
  const actor = actorOf(subject)
  return {
    actor,
    entered: enteredBy(subject),
    async wrote(items, indexOf) {
      const authors: string[] = []
      while (authors.length < items.length) {
        const batch = items.slice(authors.length, authors.length + PARALLEL_READS)
        authors.push(...(await Promise.all(batch.map(async item => await authorAt(client, indexOf(item))))))
      }
      return items.filter((_, at) => isActor(authors[at] ?? '', actor))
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
