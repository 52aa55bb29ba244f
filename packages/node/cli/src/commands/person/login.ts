/** Logins of people: links that are valid for ten minutes, and once. */
import { randomBytes } from 'node:crypto'
import { type Client, loginLink, newLogin } from '@hivemind/api'
import { HivemindError } from '@hivemind/base'
import type { Context } from '@hivemind/command'

const VALID_MS = 10 * 60_000

export const tokenTtlOption = {
  kind: 'duration', value: 'TIME', plain: 's', default: '90d', minimum: 1_000,
  about: 'How long the person stays signed in.'
} as const

export interface Login {
  /** With the address of the agent, or only the login when its HTTPS port is off. */
  readonly link: string
  readonly linkExpiresAt: string
}

/** @param tokenMs - how long the token will be valid that the person gets */
export async function createLogin (
  client: Client, person: string, permission: string, tokenMs: number
): Promise<Login> {
  await removeExpired(client, person)
  const plain = person.toLowerCase().replace(/[^a-z0-9-]+/g, '-').replace(/^-+|-+$/g, '').slice(0, 40) || 'person'
  const name = `${plain}-${randomBytes(3).toString('hex')}`
  const { text, hash } = newLogin(name)
  const expiresAt = Date.now() + VALID_MS
  const definition = { login: hash, permission, owner: person, expiresAt, tokenMs }
  const body = { kind: 'access-token', name, definition, tags: {}, parent: '', keys: [] }
  await client.call('resource-create', { body })
  const { item: { url, pin, problem } } = await client.call('https-show')
  const link = url === '' || problem !== '' ? text : loginLink(url, text, pin)
  return { link, linkExpiresAt: new Date(expiresAt).toISOString() }
}

/** Links that nobody used. */
async function removeExpired (client: Client, person: string): Promise<void> {
  const { items } = await client.call('resource-list', { query: { kind: 'access-token' } })
  const old = items.filter(({ definition: { login, owner, expiresAt } }) =>
    login !== undefined && owner === person && Number(expiresAt) < Date.now())
  for (const { id } of old) {
    await client.call('resource-remove', { params: { name: id } }).catch(error => {
      if (!(error instanceof HivemindError)) throw error // Somebody else removed it.
    })
  }
}

/** Say what to do with the link, which is the last line of the output. */
export function explainLogin ({ progress, output }: Pick<Context, 'progress' | 'output'>, { link }: Login): void {
  if (output.form !== 'table') return
  progress.hint(link.startsWith('https://')
    ? `valid for 10 minutes, and once: hivemind context add NAME '${link.split('#')[0]}#...'`
    : 'valid for 10 minutes, and once, with "hivemind auth login" on any node. ' +
      'For links that work elsewhere: hivemind agent https on')
}

/** Say how people get in after a restore or a recovery has ended their tokens. */
export function explainRevoked ({ progress }: Pick<Context, 'progress'>, tokens: number, dataDir: string): void {
  if (tokens === 0) return
  progress.hint(`All tokens and login links have ended (${tokens}). Commands on this machine need none: check ` +
    `"hivemind person list" for people who were removed since, then let an admin in: hivemind person link NAME --data-dir ${dataDir}`)
}
