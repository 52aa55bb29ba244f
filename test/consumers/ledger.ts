/**
 * A role that books the numbers of `shop.ordered` into files. Its consumer `orders` has a fenced store and `resume`,
 * and `copies` has neither.
 */
import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type CommandResult, expectOk, type Fleet, until } from '../support/fleet.ts'

interface Store {
  readonly lineage: string
  readonly fence: number
  readonly numbers: readonly number[]
}

const CONSUMES = `consumes: {
    orders: {
      events: { 'shop.ordered': z.int() },
      resume ({ lineage, fence }) {
        const store = read('orders')
        if (store.lineage === lineage && store.fence > fence) throw new Error('fenced')
        write('orders', { ...store, lineage, fence })
        return store.position
      },
      apply (events, { lineage, fence }) {
        const store = read('orders')
        if (store.lineage !== lineage || store.fence !== fence) throw new Error('fenced')
        book('orders', events)
      }
    },
    copies: { events: { 'shop.ordered': z.unknown() }, apply: events => book('copies', events) }
  }`

export class Ledger {
  readonly name: string
  readonly source: string
  readonly #stores: string
  readonly #holders: 'one' | 'every'

  constructor(directory: string, name: string, holders: 'one' | 'every' = 'one') {
    this.name = name
    this.source = join(directory, `${name}-code`)
    this.#stores = join(directory, `${name}-stores`)
    this.#holders = holders
    mkdirSync(this.source)
    mkdirSync(this.#stores)
    chmodSync(this.#stores, 0o777) // The role may run under another account.
    this.write('1.0.0')
  }

  write(version: string, consumes = CONSUMES): void {
    writeFileSync(
      join(this.source, 'index.ts'),
      `
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { defineRole } from '@hivemind/role'
import { z } from 'zod'
const path = name => ${JSON.stringify(this.#stores)} + '/' + name
const read = name => existsSync(path(name)) ? JSON.parse(readFileSync(path(name))) : { position: null, numbers: [] }
function write (name, store) {
  writeFileSync(path(name + '.new'), JSON.stringify(store))
  renameSync(path(name + '.new'), path(name))
}
function book (name, events) {
  const store = read(name)
  const numbers = [...store.numbers, ...events.map(event => event.payload)]
  write(name, { ...store, numbers, position: events.at(-1).position })
}
export const role = defineRole({
  name: '${this.name}', version: '${version}', holders: '${this.#holders}', config: z.object({}),
  select: () => null, reconcile () {},
  ${consumes}
})`
    )
  }

  store(consumer = 'orders'): Store {
    const path = join(this.#stores, consumer)
    return existsSync(path) ? (JSON.parse(readFileSync(path, 'utf8')) as Store) : { lineage: '', fence: 0, numbers: [] }
  }

  reset(): void {
    rmSync(join(this.#stores, 'orders'))
  }

  /** The numbers in a store, as soon as they end with that one. */
  async through(last: number, consumer = 'orders'): Promise<readonly number[]> {
    await until(`${last} in ${consumer} of ${this.name}`, () => this.store(consumer).numbers.at(-1) === last)
    return this.store(consumer).numbers
  }
}

/** Type a command at a node. */
export const typeAt = (fleet: Fleet, node: string, line: string): Promise<CommandResult> =>
  fleet.run(node, [...line.split(' '), '--timeout', '60s'])

/** @returns the index of the last order */
export async function order(fleet: Fleet, node: string, ...payloads: ReadonlyArray<number | string>): Promise<number> {
  let last = 0
  for (const payload of payloads)
    last = (await fleet.agent(node).client.log.append({ type: 'shop.ordered', payload })).index
  return last
}

export async function stopAgent(fleet: Fleet, node: string): Promise<void> {
  expectOk(await fleet.run(node, ['agent', 'stop']))
  fleet.agent(node).pid = 0
}
