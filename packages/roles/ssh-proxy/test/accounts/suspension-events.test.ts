/** Each suspension and each readmission gets exactly one event, through failed writes and restarts. */
import { USER } from '@hivemind/contracts'
import type { ResourceRow, RoleFact } from '@hivemind/role'
import * as fc from 'fast-check'
import t from 'tap'
import { RETRY_MS } from '../../src/accounts/events/announcer.ts'
import type { Change } from '../../src/accounts/events/suspension-records.ts'
import { type AccountsContext, trackAccounts } from '../../src/accounts/view.ts'
import { SUSPENSION_EVENTS } from '../../src/stored.ts'

const NONE = { put: [], drop: [] }
const EXPIRED = { suspended: 'expired on 2030-01-01' }
const usedUp = (until: string) => ({ suspended: 'quota of 1GB/month used up: 1GB', suspendedUntil: until })

/** The write with this number is refused, is applied but unconfirmed, or times out and is still on its way. */
type Fault = readonly [write: number, kind: 'refused' | 'unconfirmed' | 'delayed']

class Site {
  readonly resources = new Map<string, ResourceRow>()
  readonly events: Change[] = []
  readonly delayed: Array<() => unknown> = []
  #tracker = trackAccounts()
  #nowMs = 0

  restart(config: object = { usageEvents: '1h' }, capabilities = [SUSPENSION_EVENTS]): this {
    this.#tracker = trackAccounts(config)
    const resources = { ...NONE, put: [...this.resources.values()] }
    this.#tracker.apply({ capabilities, members: NONE, feeds: NONE, resources })
    return this
  }

  /** @param definition - null to remove the user */
  set(name: string, definition: ResourceRow['definition'] | null): void {
    const id = `R${name}`
    this.#store(id, definition && { id, kind: USER.name, name, definition, tags: {}, parent: '', keys: [], version: 1 })
  }

  /** @returns the new events as `+USER` and `-USER` */
  async run([failing, kind]: Fault = [-1, 'refused']): Promise<string[]> {
    const before = this.events.length
    let writes = 0
    const attempt = async (write: () => unknown) => {
      if (writes++ !== failing) return write()
      if (kind === 'unconfirmed') write()
      if (kind === 'delayed') this.delayed.push(write)
      throw new Error(kind)
    }
    const writer = {
      progress() {},
      lastSequence: async () => this.events.length,
      propose: (fact: RoleFact) => attempt(() => this.#write(fact)),
      append: (_type: unknown, change: Change, { sequence }: { sequence: number }) =>
        attempt(() => sequence === this.events.length + 1 && this.events.push(change))
    }
    this.#nowMs += RETRY_MS
    const view = this.#tracker.view({ self: { id: 'v', name: 'v' }, degraded: false })
    await view.suspensionEvents.announce(writer as unknown as AccountsContext, this.#nowMs)
    return this.events.slice(before).map(({ user, suspended }) => (suspended ? '-' : '+') + user)
  }

  #write({ type, body }: RoleFact): void {
    const { from, ...fields } = body as unknown as ResourceRow & { readonly from?: number }
    const before = this.resources.get(fields.id)
    if (from !== before?.version) throw new Error('refused')
    this.#store(fields.id, type === 'resource-removed' ? null : { ...before, ...fields, version: (from ?? 0) + 1 })
  }

  #store(id: string, row: ResourceRow | null): void {
    if (row === null) this.resources.delete(id)
    else this.resources.set(id, row)
    const resources = row === null ? { ...NONE, drop: [id] } : { ...NONE, put: [row] }
    this.#tracker.apply({ members: NONE, feeds: NONE, resources })
  }
}

t.test('a suspension, its renewal and its end each get one event', async t => {
  const site = new Site().restart()
  await site.run()
  for (const [definition, expected] of [
    [{}, []],
    [usedUp('2030-02-01'), ['-ada']],
    [{ ...usedUp('2030-02-01'), groups: ['dba'] }, []],
    [usedUp('2030-03-01'), ['-ada']],
    [{ enabled: false }, []],
    [{}, ['+ada']],
    [EXPIRED, ['-ada']],
    [null, []]
  ] as const) {
    site.set('ada', definition)
    t.strictSame([await site.run(), await site.restart().run()], [expected, []], JSON.stringify(definition))
  }
  t.strictSame(
    site.events.map(({ cause }) => cause),
    ['quota', 'quota', 'quota', 'expiry']
  )
  t.equal(site.resources.size, 1, 'only the outbox remains')
})

t.test('suspensions from before the setting or the upgrade get no event, but their ends do', async t => {
  const site = new Site()
  for (const turnOff of [() => site.restart(undefined, []), () => site.restart({})]) {
    turnOff().set('ada', EXPIRED)
    t.strictSame([await site.run(), site.resources.size], [[], 1])
    t.strictSame(await site.restart().run(), [])
    site.set('ada', {})
    t.strictSame(await site.run(), ['+ada'])
  }
})

t.test('failed writes and restarts neither lose nor repeat an event', async t => {
  const fault = fc.tuple(fc.nat(3), fc.constantFrom('refused', 'unconfirmed', 'delayed'))
  const attempts = fc.array(fc.record({ fault, restarts: fc.boolean(), delivers: fc.boolean() }), { maxLength: 4 })
  const changes = fc.array(fc.tuple(fc.constantFrom('ada', 'bob'), attempts), { maxLength: 8 })
  const property = fc.property(changes, async history => {
    const site = new Site().restart()
    await site.run()
    const expected: Array<[string, boolean]> = []
    for (const [user, tries] of history) {
      const suspended = expected.findLast(([name]) => name === user)?.[1] !== true
      expected.push([user, suspended])
      site.set(user, suspended ? EXPIRED : {})
      for (const { fault, restarts, delivers } of tries) {
        await site.run(fault)
        if (restarts) site.restart()
        if (delivers) await Promise.allSettled(site.delayed.splice(0).map(async write => write()))
      }
      await site.run()
      await Promise.allSettled(site.delayed.splice(0).map(async write => write()))
    }
    return String(site.events.map(({ user, suspended }) => [user, suspended])) === String(expected)
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 300 }))
})
