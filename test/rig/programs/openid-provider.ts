/** A real OpenID provider (npm `oidc-provider`) on 127.0.0.1, and a browser with which a person signs in there. */
import { once } from 'node:events'
import type { Server } from 'node:http'

interface Account {
  readonly accountId: string
  readonly claims: () => Promise<object>
}
/** The library has no types of its own. */
interface Library {
  readonly default: new (issuer: string, configuration: object) => { listen(port: number, host: string): Server }
}

export interface OpenIdProvider {
  readonly issuer: string
  readonly close: () => Promise<unknown>
}

/**
 * @param groups - of each person; everybody can sign in, with any password
 * @param names - user names that differ from the login, which is the subject
 */
export async function openProvider(
  port: number,
  groups: Readonly<Record<string, readonly string[]>>,
  names: Readonly<Record<string, string>> = {}
): Promise<OpenIdProvider> {
  const { default: Provider } = (await import('oidc-provider' as string)) as Library
  const issuer = `http://127.0.0.1:${port}`
  const provider = new Provider(issuer, {
    clients: [
      {
        client_id: 'hivemind',
        token_endpoint_auth_method: 'none',
        redirect_uris: [],
        response_types: [],
        grant_types: ['urn:ietf:params:oauth:grant-type:device_code']
      }
    ],
    features: { deviceFlow: { enabled: true }, devInteractions: { enabled: true } },
    claims: { openid: ['sub'], profile: ['preferred_username'], groups: ['groups'] },
    conformIdTokenClaims: false,
    cookies: { keys: ['only for tests'] },
    findAccount: async (_context: unknown, id: string): Promise<Account> => ({
      accountId: id,
      claims: async () => ({ sub: id, preferred_username: names[id] ?? id, groups: groups[id] ?? [] })
    })
  })
  const server = provider.listen(port, '127.0.0.1')
  await once(server, 'listening')
  return {
    issuer,
    close: async () => {
      server.close()
      server.closeAllConnections()
      await once(server, 'close')
    }
  }
}

/** Open a page and submit each form that follows, as somebody who agrees to everything. */
export async function signInAs(person: string, url: string): Promise<string> {
  const cookies = new Map<string, string>()
  const open = async (to: URL, body?: URLSearchParams): Promise<{ at: URL; text: string }> => {
    const cookie = [...cookies].map(([name, value]) => `${name}=${value}`).join('; ')
    const answer = await fetch(to, {
      redirect: 'manual',
      headers: { cookie },
      ...(body === undefined ? {} : { method: 'POST', body })
    })
    for (const line of answer.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(line) ?? []
      cookies.set(name, value)
    }
    const next = answer.headers.get('location')
    return next === null ? { at: to, text: await answer.text() } : await open(new URL(next, to))
  }
  let page = await open(new URL(url))
  for (let forms = 0; forms < 10; forms++) {
    const [, action, inputs = ''] = /<form[^>]* action="([^"]*)"[^>]*>([\s\S]*?)<\/form>/.exec(page.text) ?? []
    if (action === undefined) return page.text
    const body = new URLSearchParams()
    for (const [, name = '', value = ''] of inputs.matchAll(/type="hidden" name="([^"]*)" value="([^"]*)"/g))
      body.set(name, value)
    if (inputs.includes('name="login"')) {
      body.set('login', person)
      body.set('password', 'any')
    }
    page = await open(new URL(action, page.at), body)
  }
  throw new Error(`the provider asks again and again: ${page.text}`)
}
