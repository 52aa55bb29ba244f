/** What a user does in one visit of each application, with a browser that keeps cookies and the last CSRF token. */
import { randomInt } from 'node:crypto'
import type { Answer } from '../../../packages/roles/nginx/test/nginx.ts'

export const USERS = ['alice', 'bobsmith', 'carol', 'david', 'erin', 'frank', 'grace', 'heidi']

type Fields = Readonly<Record<string, string>>
export type Send = (path: string, request: { method: string; headers: Fields; body: string }) => Promise<Answer>

export class Browser {
  readonly #send: Send
  readonly #cookies = new Map<string, string>()
  token = ''

  constructor(send: Send) {
    this.#send = send
  }

  /** Redirects are followed. @throws if the last status is not the expected one */
  async open(path: string, status = 200, { method = 'GET', headers = {}, body = '' } = {}): Promise<string> {
    const cookie = [...this.#cookies.values()].join('; ')
    const answer = await this.#send(path, { method, body, headers: { ...headers, ...(cookie !== '' && { cookie }) } })
    for (const line of answer.headers['set-cookie'] ?? []) {
      const name = line.replace(/=.*/, '')
      if (/max-age=0/i.test(line)) this.#cookies.delete(name)
      else this.#cookies.set(name, line.replace(/;.*/, ''))
    }
    this.token = /name="csrf[^"]*" \w+="([^"]+)"/.exec(answer.text)?.[1] ?? this.token
    const { location } = answer.headers
    if (location !== undefined) return await this.open(location.replace(/^http:\/\/[^/]+/, ''), status)
    if (answer.status !== status) throw new Error(`${method} ${path} got ${answer.status}: ${answer.text}`)
    return answer.text
  }

  async submit(path: string, fields: Fields, status = 200): Promise<string> {
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    return await this.open(path, status, { method: 'POST', headers, body: String(new URLSearchParams(fields)) })
  }

  async call(method: string, path: string, input: object, status = 200): Promise<string> {
    const headers = { 'content-type': 'application/json', 'x-csrf-token': this.token }
    return await this.open(path, status, { method, headers, body: JSON.stringify(input) })
  }
}

const oneOf = (...words: readonly string[]): string => words[randomInt(words.length)] ?? ''
const remark = (): string =>
  `${oneOf('Good', 'Poor', 'Fine', 'Odd')} ${oneOf('colour', 'idea', 'size', 'work')} ${oneOf('today', '& <more>', 'again')}`

export async function visitShop(browser: Browser, username: string): Promise<void> {
  const submit = async (path: string, fields: Fields = {}): Promise<string> =>
    await browser.submit(path, { ...fields, csrfmiddlewaretoken: browser.token })
  await browser.open('/healthz')
  await browser.open(`/people/${username}`)
  if (randomInt(3) === 0) await submit('/login', { username, password: 'wrong' })
  await submit('/login', { username, password: 'secret' })
  await browser.open(`/api/search?q=${oneOf('red', 'Lamp', 'mug', 'sofa')}`)
  for (let left = randomInt(1, 3); left > 0; left--) {
    const product = String(randomInt(1, 13))
    await browser.open(`/products/${product}`)
    if (randomInt(2) === 0) await submit(`/products/${product}/reviews`, { text: remark() })
    await submit('/cart/add', { product, quantity: oneOf('1', '2', '3') })
  }
  await submit('/checkout')
  await browser.open(`/people/${username}`)
  // The first eight orders belong to the eight users.
  if (randomInt(2) === 0) await browser.open(`/orders/${username === 'alice' ? 2 : 1}`, 404)
  else await browser.open('/people/nobody', 403)
  await submit('/logout')
}

export async function visitTracker(browser: Browser, name: string): Promise<void> {
  await browser.open('/healthz')
  await browser.open('/api/tickets', 401)
  await browser.open('/board')
  const login = { name, authenticity_token: browser.token }
  if (randomInt(3) === 0) await browser.submit('/login', { ...login, password: 'wrong' }, 401)
  await browser.submit('/login', { ...login, password: 'secret' })
  if (randomInt(3) === 0) await browser.call('POST', '/api/tickets', { title: '', points: 1 }, 422)
  const created = await browser.call('POST', '/api/tickets', { title: remark(), points: randomInt(1, 9) }, 201)
  const {
    ticket: { id }
  } = JSON.parse(created) as { ticket: { id: number } }
  await browser.open(`/api/tickets/${id}`)
  const discussed = randomInt(2) === 0 ? id : randomInt(1, 4)
  await browser.call('POST', `/api/tickets/${discussed}/comments`, { text: remark() }, 204)
  await browser.open(`/tickets/${discussed}`)
  if (randomInt(2) === 0) await browser.call('PATCH', `/api/tickets/${id}`, { state: 'closed' })
  await browser.open('/api/tickets')
  await browser.open('/api/stats')
  await browser.submit('/logout', { authenticity_token: browser.token })
}
