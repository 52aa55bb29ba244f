/**
 * A provider of your own for the role `fleet`, here for an API with `/servers`. See docs/how-to/machine-pools.md.
 *
 *   hivemind secret set fleet-provider-acme --roles fleet
 *   hivemind role update fleet --set providers.acme.module=/etc/hivemind/acme.ts \
 *     --set providers.acme.settings.url=https://api.acme.example
 */
interface Account {
  readonly settings: { readonly url: string }
  readonly secret: () => Promise<string>
  readonly signal: AbortSignal
}
type Order = Readonly<Record<'cluster' | 'machine' | 'region' | 'size' | 'image' | 'userData', string>>
interface Server {
  readonly id: number
  readonly name: string
  readonly ip: string | null
}

async function request(method: string, path: string, account: Account, body?: object): Promise<Response> {
  const { settings, secret, signal } = account
  const headers = { authorization: `Bearer ${await secret()}`, 'content-type': 'application/json' }
  const response = await fetch(settings.url + path, {
    method,
    headers,
    signal,
    body: body ? JSON.stringify(body) : null
  })
  if (response.ok || (method === 'DELETE' && response.status === 404)) return response
  // Only after a refusal does the fleet know that no machine was created.
  throw Object.assign(new Error(`${response.status} ${await response.text()}`), { refused: response.status < 500 })
}

export async function list(cluster: string, account: Account): Promise<readonly object[]> {
  const servers = (await (await request('GET', `/servers?group=${cluster}`, account)).json()) as readonly Server[]
  return servers.map(({ id, name, ip }) => ({ id: String(id), machine: name, address: ip }))
}

export async function create(order: Order, account: Account): Promise<object> {
  const { cluster: group, machine: name, region, size, image, userData } = order
  const response = await request('POST', '/servers', account, { group, name, region, size, image, userData })
  return { id: String(((await response.json()) as Server).id) }
}

export async function remove(id: string, account: Account): Promise<void> {
  await request('DELETE', `/servers/${id}`, account)
}

export const sizes = (): readonly object[] => [
  { name: 'small', prices: { north: 400 } },
  { name: 'large', prices: { north: 900 } }
]
