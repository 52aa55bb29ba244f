/** Finds in the log the settings that a role had before their last change. The state keeps only earlier code. */
import type { Client, LogRow, Role } from '@hivemind/api'
import { canonical } from '@hivemind/base'

/** What the entries that enable or update a role have in common. */
interface Revision extends Pick<Role, 'version' | 'source' | 'config'> {
  readonly role: string
  /** The revision that it replaces. */
  readonly from: number
}

export interface EarlierSettings {
  readonly config: Role['config']
  /** Whether `role enable` has replaced them, and not an update. */
  readonly wereReset: boolean
}

/** @returns null if the last change was one of the code, or if the log of this node tells of none */
export async function earlierSettings (client: Client, role: Role): Promise<EarlierSettings | null> {
  let later = { from: role.revision, type: '' }
  let isAborted = false
  for await (const { type, payload } of entriesOf(client, role)) {
    const body = Object(payload) as Partial<Revision> & {
      readonly go?: boolean
      readonly enables?: readonly Revision[]
    }
    if (type === 'role-update-decided' && body.role === role.name && body.go === false) isAborted = true
    const written = type === 'role-enabled' || type === 'role-update-begun' ? [body as Revision] : body.enables ?? []
    const revision = written.find(one => one.role === role.name)
    if (revision === undefined) continue
    const isVoid = revision.from >= later.from || (isAborted && type === 'role-update-begun')
    if (type === 'role-update-begun') isAborted = false
    if (isVoid) continue
    if (revision.source.at !== role.source.at || revision.version !== role.version) return null
    if (canonical(revision.config) !== canonical(role.config))
      return { config: revision.config, wereReset: later.type === 'role-enabled' }
    if (revision.from === 0) return null
    later = { from: revision.from, type }
  }
  return null
}

/** Entries that name a role, the latest first. */
async function * entriesOf (client: Client, { name, changedIndex }: Role): AsyncGenerator<LogRow, void, void> {
  for (let through: number | null = changedIndex; through !== null;) {
    const query: { object: string, through: number } = { object: name, through }
    const { items, page } = await client.call('log-search', { query })
    yield * items.filter(({ kind }) => kind === 'decision')
    through = page.next
  }
}
