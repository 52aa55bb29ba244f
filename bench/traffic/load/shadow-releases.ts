/** The releases of a small shop for the bench `shadows`. Every answer has a time and a random id. */
import { randomBytes, randomUUID } from 'node:crypto'
import type { RequestListener } from 'node:http'
import { gzipSync } from 'node:zlib'

interface Reply {
  status: number
  headers: Record<string, string>
  item: Record<string, unknown> & { price: unknown; tags: string[] }
  clockMs: number
  isHtml: boolean
  isPacked: boolean
  delayMs: number
}
type Change = (reply: Reply, id: number) => void

export interface Release {
  readonly name: string
  readonly isPlanted: boolean
  /** What the old release does as well, and what only the candidate does. */
  readonly both: Change
  readonly candidate: Change
}

const html: Change = reply => {
  reply.isHtml = true
}
const json: Change = () => {}
const byChance =
  (change: Change): Change =>
  (reply, id) => {
    if (Math.random() < 0.01) change(reply, id)
  }
const byItem =
  (change: Change): Change =>
  (reply, id) => {
    if (id % 100 === 37) change(reply, id)
  }
const dearer: Change = reply => {
  reply.item.price = Number(reply.item.price) + 1
}
const reversed: Change = reply => {
  reply.item.tags.reverse()
}

const PLANTED: ReadonlyArray<readonly [string, Change, Change]> = [
  ['JSON: the price of 1 % of the items', json, byItem(dearer)],
  ['JSON: a price, by chance', json, byChance(dearer)],
  [
    'JSON: a missing field',
    json,
    byItem(reply => {
      delete reply.item['stock']
    })
  ],
  [
    'JSON: a number as a string',
    json,
    byChance(reply => {
      reply.item.price = String(reply.item.price)
    })
  ],
  ['JSON: the order of a list', json, byItem(reversed)],
  [
    'status 500, by chance',
    json,
    byChance(reply => {
      reply.status = 500
    })
  ],
  [
    'a header',
    html,
    byItem(reply => {
      reply.headers['cache-control'] = 'public'
    })
  ],
  ['HTML: the price of 1 % of the items', html, byItem(dearer)],
  ['HTML: a price, by chance', html, byChance(dearer)],
  [
    'HTML: a missing item of a list, by chance',
    html,
    byChance(reply => {
      reply.item.tags.pop()
    })
  ]
]
const HARMLESS: ReadonlyArray<readonly [string, Change, Change]> = [
  ['JSON: unchanged', json, () => {}],
  ['HTML: unchanged', html, () => {}],
  [
    'JSON: compressed',
    json,
    reply => {
      reply.isPacked = true
    }
  ],
  [
    'HTML: compressed',
    html,
    reply => {
      reply.isPacked = true
    }
  ],
  [
    'JSON: keys in another order',
    json,
    reply => {
      reply.item = { stock: 0, ...reply.item }
    }
  ],
  [
    'HTML: a clock that is 2 s ahead',
    html,
    reply => {
      reply.clockMs += 2_000
    }
  ],
  [
    'JSON: slower',
    json,
    reply => {
      reply.delayMs = 5
    }
  ],
  [
    'JSON: a list in any order in both',
    reply => {
      reply.item.tags.sort(() => Math.random() - 0.5)
    },
    () => {}
  ],
  [
    'JSON: a field that changes in 1 % in both',
    byChance(reply => {
      reply.item['stock'] = 0
    }),
    () => {}
  ],
  [
    'HTML: a word that changes in 1 % in both',
    (reply, id) => {
      html(reply, id)
      byChance(({ item }) => {
        item.tags[0] = 'sale'
      })(reply, id)
    },
    () => {}
  ]
]

export const RELEASES: readonly Release[] = [...PLANTED, ...HARMLESS].map(([name, both, candidate], at) => ({
  name,
  both,
  candidate,
  isPlanted: at < PLANTED.length
}))

const page = ({ item: { name, price, tags }, clockMs }: Reply): string => `<!doctype html><title>${name}</title>
<p>Made on ${new Date(clockMs).toUTCString()} for ${randomBytes(12).toString('base64')}: only ${price} euros</p>
<ul>${tags.map(tag => `<li>${tag}</li>`).join('')}</ul><input name=token value=${randomUUID()}>`

export const shop =
  (changes: readonly Change[]): RequestListener =>
  ({ url = '' }, answer) => {
    const id = Number(/\d+/.exec(url)?.[0] ?? 0)
    const item = { id, name: `Item ${id}`, price: 5 + (id % 90), stock: 1 + (id % 7), tags: ['new', 'red', 'small'] }
    const reply: Reply = {
      status: 200,
      headers: { 'cache-control': 'private' },
      item,
      clockMs: Date.now(),
      isHtml: false,
      isPacked: false,
      delayMs: 0
    }
    for (const change of changes) change(reply, id)
    const text = reply.isHtml
      ? page(reply)
      : JSON.stringify({ at: new Date(reply.clockMs), id: randomUUID(), item: reply.item })
    answer.writeHead(reply.status, {
      ...reply.headers,
      'content-type': reply.isHtml ? 'text/html' : 'application/json',
      ...(reply.isPacked && { 'content-encoding': 'gzip' })
    })
    const end = (): void => {
      answer.end(reply.isPacked ? gzipSync(text) : text)
    }
    if (reply.delayMs === 0) end()
    else setTimeout(end, reply.delayMs)
  }
