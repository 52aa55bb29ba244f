/**
 * Login links, with which people connect to a cluster: `https://HOST:PORT/#LOGIN.PIN`.
 *
 * The secret is in the fragment, which no client sends to a server, so that it appears in no log. LOGIN lets a person
 * sign in once. PIN is the SHA-256 of the agent's self-signed certificate. Both are optional.
 */
import { HivemindError, parseHostPort, withPort } from '@hivemind/base'
import { errorOf } from '../errors.ts'

export interface LoginLink {
  readonly host: string
  readonly port: number
  /** Empty for a link that only says where the cluster is. */
  readonly login: string
  /** Empty if a certificate authority has signed the agent's certificate. */
  readonly pin: string
}

const LOGIN = 'hml_[a-z0-9.-]{1,63}_[A-Za-z0-9_-]{43}'
const LINK = new RegExp(`^https://([^/?#]+)/?(?:#(?:(${LOGIN}))?\\.?([A-Za-z0-9_-]{43})?)?$`)

/** @param url - `https://host:port` */
export const loginLink = (url: string, login: string, pin: string): string =>
  login === '' && pin === '' ? url : `${url}/#${[login, pin].filter(part => part !== '').join('.')}`

/** @throws {HivemindError} HIVE_API_ADDRESS; the message does not contain the link */
export function parseLoginLink(text: string): LoginLink {
  const [, address = '', login = '', pin = ''] = LINK.exec(text.trim()) ?? []
  try {
    if (address === '') throw new SyntaxError('https://HOST:PORT/#..., complete and on one line')
    return { ...parseHostPort(address, 443), login, pin }
  } catch (cause) {
    const hint = 'Copy the whole link, in quotes. To create a new link: hivemind person link NAME.'
    throw new HivemindError(errorOf('HIVE_API_ADDRESS', `the link must be ${(cause as Error).message}`, { hint }), {
      cause
    })
  }
}

export const urlOf = ({ host, port }: Pick<LoginLink, 'host' | 'port'>): string => `https://${withPort(host, port)}`
