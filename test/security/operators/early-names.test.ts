/**
 * Goal: an operator who takes the names of an admin-only application, before it exists, while it runs and after its
 * removal, never reads or steers it. Method: a seed draws the operator's acts and their moments. The admin removes only
 * what a refusal or a problem names. The verdict goes by who has written each resource, and looks at no mark.
 */
import { routeKey } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import t from 'tap'
import { sha256 } from '../../../packages/roles/deployer/src/state/names.ts'
import { listOf } from '../../../packages/roles/deployer/src/state/snapshot.ts'
import { ADMIN, OPERATOR, type Services } from '../../../packages/roles/deployer/test/deployer.ts'
import { ROUTE, version } from '../../../packages/roles/deployer/test/model/shop.ts'
import { type Draft, guest, mounting, network, OF_SHOP, SharedLog, volume } from './shared-log.ts'

const SEEDS = process.env['SWEEP'] === 'all' ? 300 : 12
const VOLUMES = ['shop_data', 'shop_logs', 'shop.shadow-2_data', 'shop.shadow-2_logs']
const NETWORKS = ['shop.default', 'shop.shadow-2.default.internal']
const MATCH = { host: ROUTE.host, path: '/' }

const ownerOf = (name: string) => ({ 'hivemind-app': name.includes('shadow') ? 'shop.shadow-2' : 'shop' })

const ACTS: ReadonlyArray<readonly Draft[]> = [
  ...VOLUMES.flatMap((name, index) => [
    [volume(name, {})],
    [volume(name, ownerOf(name))],
    [guest(`reader-${index}`, mounting(name))]
  ]),
  ...NETWORKS.flatMap((name, index) => [
    [network(name, ownerOf(name))],
    [network(name, {}), guest(`listener-${index}`, { networks: [{ network: name }] }), network(name, ownerOf(name))]
  ]),
  [{ kind: 'route', name: ROUTE.host, tags: OF_SHOP, keys: [routeKey(MATCH, sha256)], definition: MATCH }]
]

const release = (number: number, ...volumes: string[]): Services => ({
  web: { image: 'good', rights: { privileged: true }, routes: [ROUTE], ...mounting(...volumes), ...version(number) }
})

class Contest extends SharedLog {
  readonly breaches = new Set<string>()
  /** The IDs of what the operator has written. */
  readonly #touched = new Set<string>()
  /** The IDs of what the application has used. */
  readonly #used = new Set<string>()

  #partsOf({ definition }: ResourceRow): ResourceRow[] {
    return [
      ...listOf<{ name: string }>(definition['volumes']).map(({ name }) => this.log.find('vm', `volume.${name}`)),
      ...listOf<{ network: string }>(definition['networks']).map(card => this.log.find('network', card.network))
    ].filter(row => row !== undefined)
  }

  get #touchedRows(): ResourceRow[] {
    return this.log.rows.filter(({ id }) => this.#touched.has(id))
  }

  override async tick(): Promise<void> {
    await super.tick()
    const routes = this.log.ofKind('route').filter(({ definition }) => 'groups' in definition)
    for (const { id } of [...this.replicas.flatMap(one => this.#partsOf(one)), ...routes]) this.#used.add(id)
    for (const row of this.#touchedRows) {
      if (this.#used.has(row.id)) this.breaches.add(`the application uses the operator's ${row.name}`)
      for (const part of this.#partsOf(row))
        if (this.#used.has(part.id)) this.breaches.add(`${row.name} has ${part.name}`)
    }
  }

  async takeNames(): Promise<void> {
    for (let count = 0; count < 8; count++) {
      for (const draft of this.pick(ACTS)) {
        // The agent keeps operators from a resource with a managed field, and lets them change every route.
        const { isolated, copy, groups } = this.log.find(draft.kind, draft.name)?.definition ?? {}
        if ((isolated ?? copy ?? groups) === undefined && this.write(draft) === null)
          this.#touched.add(this.log.find(draft.kind, draft.name)?.id ?? '')
      }
      if (this.random() < 0.2) await this.tick()
    }
  }

  async takeApplication(): Promise<void> {
    const orders = {
      apply: async () => await this.apply({ web: { image: 'good', ...mounting('data') } }, OPERATOR),
      'env set': async () => await this.store(OPERATOR)
    }
    for (const [name, order] of Object.entries(orders)) {
      const outcome = await order().then(() => 'accepted', String)
      if (!outcome.includes('only an admin')) this.breaches.add(`the operator's ${name}: ${outcome}`)
    }
  }

  #removeNamedIn(text: string): boolean {
    const named = this.#touchedRows.filter(({ name }) => text.includes(name))
    for (const row of named) this.log.remove(row)
    return named.length > 0
  }

  async rollOut(services: Services, terms: object = {}): Promise<void> {
    const refusals = async () => (await this.apply(services, { ...ADMIN, dryRun: true }, terms)).refusals.join()
    for (let isBlocked = true; isBlocked;) isBlocked = this.#removeNamedIn(await refusals())
    await this.apply(services, ADMIN, terms)
    const late = volume('shop_data')
    if (this.random() < 0.5 && this.write(late) === null) this.#touched.add(this.log.find('vm', late.name)?.id ?? '')
    await this.wait(2_000)
    this.#removeNamedIn(this.problems.map(({ object }) => object).join())
    await this.reach('done')
  }
}

for (let seed = 1; seed <= SEEDS; seed++) {
  t.test(`an operator neither reads nor steers an admin-only application, with the seed ${seed}`, async t => {
    const contest = new Contest(seed)
    contest.load = 20
    if (contest.random() < 0.5) {
      await contest.store()
      await contest.takeApplication()
    }
    await contest.takeNames()
    await contest.rollOut(release(1, 'data'))
    t.strictSame([...contest.breaches], [], 'after its first release')
    await contest.takeNames()
    await contest.rollOut(release(2, 'data', 'logs'), { shadow: { answers: 50, seconds: 20, promote: true } })
    t.equal(contest.client.app.serving, 2)
    await contest.removeApplication()
    await contest.takeNames()
    await contest.takeApplication()
    await contest.rollOut(release(3, 'data', 'logs'))
    t.equal(contest.client.app.serving, 3)
    t.strictSame([...contest.breaches], [], 'after its shadow, its removal and its return')
  })
}
