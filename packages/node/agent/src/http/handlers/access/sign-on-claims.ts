/**
 * Interprets the responses of an OpenID provider: which person has signed in, or why the sign-on has failed. Pure.
 *
 * The name of a new person comes from `preferred_username` or `email`: `ann@example.org` becomes `ann-example.org`,
 * with a suffix if that name is taken.
 */
import { hash } from 'node:crypto'
import {
  type Control,
  groupsIn,
  nameKey,
  PERSON_KIND,
  type Resource,
  resourcesOfKind,
  type SignOnProvider
} from '@hivemind/control'

export type Claims = Readonly<Record<string, unknown>>

/** With its suffix and its node, the name must fit into the actor of an entry. */
const NAME_MAX = 48
const TEXT_MAX = 300

export interface Identity {
  /** Issuer and `sub`: the only claims that are unique and never change (OpenID Connect Core 5.7). */
  readonly subject: string
  readonly name: string
  /** Undefined before the first login. */
  readonly person: Resource | undefined
}

/** The name of the account at the provider. */
export const userNameOf = (claims: Claims): string =>
  String(claims['preferred_username'] || claims['email'] || claims['sub'])

/** Find the person who signs in. A new one gets a valid name that nobody else has. */
export function identify(
  control: Pick<Control, 'resources' | 'idsByKind' | 'keys'>,
  issuer: string,
  claims: Claims
): Identity {
  const subject = `${issuer} ${String(claims['sub'])}`
  const userName = userNameOf(claims)
  // Release 0.1.1 added another person when a user was renamed at the provider.
  const known = resourcesOfKind(control, PERSON_KIND).filter(one => one.definition['subject'] === subject)
  const person = known.find(({ name }) => name === userName) ?? known[0]
  if (person !== undefined) return { subject, name: person.name, person }
  const plain = userName
    .normalize('NFKD')
    .replace(/\p{M}/gu, '')
    .replace(/[^A-Za-z0-9._-]+/g, '-')
    .replace(/^[._-]+/, '')
    .slice(0, NAME_MAX)
  const isFree = plain !== '' && !control.keys.has(nameKey(PERSON_KIND, plain))
  return {
    subject,
    name: isFree ? plain : `${plain || 'person'}-${hash('sha256', subject, 'hex').slice(0, 8)}`,
    person
  }
}

/** Describe the groups that the provider has sent, for the error of a person whose groups give no permission. */
export function groupsText({ claim }: SignOnProvider, claims: Claims): string {
  const groups = groupsIn(claims[claim])
  return (
    claim in claims
      ? `the provider sent ${groups.length === 0 ? 'no groups' : groups.map(one => JSON.stringify(one)).join(', ')}`
      : `the provider sent no claim "${claim}", only ${Object.keys(claims).join(', ')}`
  ).slice(0, TEXT_MAX)
}

/** An error of openid-client with what caused it: the answer of the provider (RFC 6749, 5.2), or the network. */
export function failureText(failure: unknown): string {
  const { message, cause } = failure as Error
  // The answer is a body, a challenge in a header, a whole response, or an error of the connection.
  const answer = Object(Array.isArray(cause) ? cause[0]?.parameters : cause) as Readonly<Record<string, unknown>>
  const parts =
    cause instanceof Response
      ? [`status ${cause.status}`]
      : cause instanceof Error
        ? [cause.message]
        : [answer['error'], answer['error_description']]
  return [message, ...parts.filter(part => typeof part === 'string' && part !== '')].join(': ').slice(0, 2 * TEXT_MAX)
}
