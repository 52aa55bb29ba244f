/** A process with many light members, which follows the orders of light-cluster.ts. */
import { setTimeout as delay } from 'node:timers/promises'
import { createIdentity } from '@hivemind/net'
import { LightMember, TICK_MS } from './light-member.ts'

export type Order =
  | { readonly type: 'join'; readonly address: string; readonly token: string; readonly names: readonly string[] }
  | { readonly type: 'follow' }
  | { readonly type: 'close-ports' }
  /** Count the members that are connected to a voter. */
  | { readonly type: 'connected' }
  /** Wait until all members have these entries. */
  | { readonly type: 'arrivals'; readonly indexes: readonly number[] }
  /** Count the members whose facts a voter has fetched since they were last counted. */
  | { readonly type: 'facts' }

/** `times`: when the last member had each entry. */
export interface Report {
  readonly times: readonly number[]
  readonly count: number
}

const AT_ONCE = 8
const DEADLINE_MS = 90_000
const TICKS_AT_ONCE = 10
const members: LightMember[] = []

async function follow(order: Order): Promise<Report> {
  if (order.type === 'facts') return { times: [], count: members.filter(one => one.takeFetched()).length }
  if (order.type === 'connected') return { times: [], count: members.filter(one => one.isConnected).length }
  if (order.type === 'arrivals') {
    const last = Math.max(...order.indexes)
    for (const end = Date.now() + DEADLINE_MS; members.some(one => one.index < last); await delay(50))
      if (Date.now() > end)
        throw new Error(`${members.filter(one => one.index < last).length} members lack entry ${last}`)
    return { times: order.indexes.map(index => Math.max(...members.map(one => one.arrivalOf(index)))), count: 0 }
  }
  if (order.type === 'follow') await inTurn(members, member => member.follow())
  else if (order.type === 'close-ports') await inTurn(members, member => member.closePort())
  else {
    await inTurn(order.names, async name => {
      const member = new LightMember(await createIdentity())
      await member.join(name, order.address, order.token)
      members.push(member)
    })
  }
  return { times: [], count: members.length }
}

async function inTurn<Item>(items: readonly Item[], work: (item: Item) => Promise<void>): Promise<void> {
  const waiting = items.values()
  await Promise.all(
    Array.from({ length: AT_ONCE }, async () => {
      for (const item of waiting) await work(item)
    })
  )
}

setInterval(() => {
  for (const member of members) member.tick(TICKS_AT_ONCE)
}, TICK_MS * TICKS_AT_ONCE)
process.on('message', (order: Order) => {
  void follow(order).then(report => process.send?.(report))
})
process.on('disconnect', () => process.exit())
