/**
 * Removes the credentials from a tapped request, before it is recorded or copied to a server that is not trusted. Pure.
 */
import type { TappedRequest } from './tap-queue.ts'

/** An application may use any header for a credential, so only headers that are known to be harmless stay. */
const HARMLESS = new RegExp(
  '^(accept(-(charset|encoding|language))?|cache-control|content-(encoding|language|type)|' +
    'if-(match|modified-since|none-match|range|unmodified-since)|origin|pragma|range|sec-(ch|fetch)-[a-z-]+|user-agent|' +
    'x-requested-with)$'
)
const SECRET_PARAMETER = /auth|code|cred|csrf|jwt|key|nonce|otp|pass|pwd|saml|secret|sess|sig|ticket|token|sid$/i

/** A value such as that of `next` may be an address with a query of its own. */
const hasInnerSecret = (value: string): boolean =>
  value
    .split(/=|%(?:25)*3D/i)
    .slice(0, -1)
    .some(before => SECRET_PARAMETER.test(before))

const withoutSecrets = (target: string): string =>
  target.replace(/([?&;])([^=&;?]*)=([^&;]*)/g, (pair, sign: string, name: string, value: string) =>
    SECRET_PARAMETER.test(name) || hasInnerSecret(value) ? `${sign}${name}=` : pair
  )

/**
 * Empty the values of a query. A parameter without `=` may itself be a value, so it goes.
 *
 * @param kept - names of the parameters that stay as they are; `*` for all
 */
export function withMaskedQuery(target: string, kept: readonly string[]): string {
  if (kept.includes('*')) return target
  const mask = (parameter: string): readonly string[] => {
    const [name = ''] = parameter.split('=')
    return kept.includes(name) ? [parameter] : name === parameter ? [] : [`${name}=`]
  }
  return target.replace(/\?(.*)/s, (_, query: string) => `?${query.split('&').flatMap(mask).join('&')}`)
}

/** The request without secret headers and parameters. A body may be a form with a password, so it is removed too. */
export function withoutCredentials(request: TappedRequest): TappedRequest {
  const { headers, variables, target, path, body, answer: _answer, ...rest } = request
  const isOfClient = (variable: string): boolean => /^(http_|cookie_|arg|query_|request(_uri|_body)?$)/.test(variable)
  return {
    ...rest,
    target: withoutSecrets(target),
    ...(path !== undefined && { path: withoutSecrets(path) }),
    ...(body === '' && { body }),
    headers: Object.fromEntries(Object.entries(headers).filter(([name]) => HARMLESS.test(name))),
    variables: Object.fromEntries(Object.entries(variables).filter(([name]) => !isOfClient(name)))
  }
}

/** The headers of the client that concern the request, and not its connection, each with one value. */
export const headersOfClient = ({ headers }: TappedRequest): Record<string, string> =>
  Object.fromEntries(
    Object.entries(headers)
      .filter(([name]) => !isConnectionHeader(name))
      .map(([name, value]) => [name, [value].flat().join(name === 'cookie' ? '; ' : ', ')])
  )

export const isConnectionHeader = (name: string): boolean =>
  /^(connection|content-length|expect|keep-alive|te|transfer-encoding|upgrade)$/.test(name)
