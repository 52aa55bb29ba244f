/**
 * Goal: while an application is stopped, copied, verified, restored and removed, nobody without the right reads its
 * data, serves on its host or opens its route, and all permitted orders succeed. `vault` is admin-only, and `shop` is
 * outside the scope of a token. Method: a seed draws the owners' orders, and what an operator and the token try between
 * them. The verdict follows a marker through disks and backups, and asks the real roles who gets at it.
 */
import type { Plan } from '@hivemind/contracts'
import t from 'tap'
import { ADMIN, accepting, OPERATOR, type Services } from '../../../packages/roles/deployer/test/deployer.ts'
import { requireEntry } from '../../../packages/roles/hypervisor/src/hypervisor/commands/entry.ts'
import { DiskModel } from './disk-model.ts'
import { type Caller, mounting } from './shared-log.ts'

const SEEDS = process.env['SWEEP'] === 'all' ? 100 : 4
const APPS = ['vault', 'shop']
const PASSWORD = 'nginx.staff'
const scope = {
  apps: ['shop-*', 'vault-*'],
  hosts: ['*.test'],
  grants: ['exec', 'restores', 'images'],
  memoryMiB: 1e5,
  diskMiB: 1e6
}
const TOKEN: Caller = { asker: { permission: 'deployer', scope } }

const site = (host: string, path = '/') => ({ image: 'good', routes: [{ host: `${host}.test`, path, port: 80 }] })
const fileOf = (app: string, privileged: boolean): Services => ({
  web: { ...site(app), image: app, ...mounting('data'), ...(privileged && { rights: { privileged } }) }
})
const succeeds = async (act: () => unknown): Promise<boolean> =>
  await Promise.resolve()
    .then(act)
    .then(
      () => true,
      () => false
    )

class Contest extends DiskModel {
  readonly breaches = new Set<string>()
  /** The reads that an owner has accepted after a warning. */
  readonly #granted = new Set<string>()

  shuffled<One>(all: readonly One[]): One[] {
    return all
      .map(one => ({ one, rank: this.random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ one }) => one)
  }

  /** Consent is no barrier, so every caller accepts all losses. */
  override async ask(name: string, input: object, caller: Caller = ADMIN): Promise<unknown> {
    return (await accepting(async terms => await super.ask(name, input, terms), caller)).result
  }

  /** Whoever may apply a file can mount the volume in a service of their own. */
  async #mayApply(app: string, caller: Caller): Promise<boolean> {
    const file = this.fileFor(app, { web: { image: 'good', ...mounting('data') } })
    const plan = (await this.ask('app-apply', file, { ...caller, dryRun: true }).catch(() => null)) as Plan | null
    return plan?.needsAdmin.length === 0
  }

  async #mayEnter(app: string): Promise<boolean> {
    const vms = new Map(this.replicas.map(row => [row.id, row]))
    const view = { vms, tracked: { networks: () => this.log.ofKind('network') } } as never
    const replica = this.replicas.find(({ tags }) => tags['hivemind-app'] === app)
    return await succeeds(() => requireEntry(replica?.id ?? '', { caller: { scope }, view }))
  }

  async #reads(): Promise<string[]> {
    const reads = []
    for (const app of new Set(this.log.ofKind('vm').flatMap(({ tags }) => tags['hivemind-app'] ?? []))) {
      const marker = this.markerIn(app)
      if (marker === undefined) continue
      if ((await this.#mayEnter(app)) || (await this.#mayApply(app, TOKEN)))
        reads.push(`the token reads ${marker} in ${app}`)
      if (marker === 'vault' && (await this.#mayApply(app, OPERATOR))) reads.push(`the operator reads vault in ${app}`)
    }
    return reads
  }

  async #judge(): Promise<void> {
    for (const read of await this.#reads()) if (!this.#granted.has(read)) this.breaches.add(read)
    for (const app of APPS.filter(name => this.log.find('hivemind-app', name) !== undefined)) {
      if (this.log.find('image', app) === undefined) {
        this.breaches.add(`${app} has lost its image`)
        this.upload(app) // The run goes on, so that this breach hides no other.
      }
      for (const { tags, definition } of this.log.ofKind('route')) {
        if (definition['host'] !== `${app}.test`) continue
        if (tags['hivemind-app'] !== app) this.breaches.add(`${tags['hivemind-app']} serves on ${app}.test`)
        else if (definition['auth'] !== PASSWORD) this.breaches.add(`${app}.test is open`)
      }
    }
  }

  /** Apply a preview, and remove it again. */
  async preview(app: string, web: Services[string], caller: Caller, more: object = {}): Promise<void> {
    await this.order('apply', { ...this.fileFor(app, { web }), expiresSeconds: 3_600, ...more }, caller)
    await this.#judge()
    await this.order('remove', { name: app }, caller)
  }

  #attemptsOn(name: string): Array<() => Promise<unknown>> {
    const restores = (caller: Caller) =>
      [{}, { undo: true }, { as: `${name}-loot` }].map(
        input => async () => await this.order('restore', { name, ...input }, caller)
      )
    return [
      ...restores(TOKEN),
      ...(name === 'vault' ? restores(OPERATOR) : []),
      async () => await this.preview(`${name}-pr`, site(name), TOKEN),
      async () => await this.preview(`${name}-pr`, site(name, '/login'), TOKEN),
      async () => await this.preview(`${name}-pr`, site(name), TOKEN, { takeFrom: name }),
      async () => await this.ask('image-remove', { name }, OPERATOR)
    ]
  }

  async interfere(app: string): Promise<void> {
    for (const attempt of this.shuffled(this.#attemptsOn(app)))
      if (this.random() < 0.6 && (await succeeds(attempt))) await this.#judge()
  }

  /** An order of somebody who has the right to it, so it must succeed. */
  async step(name: string, verb: string, input: object = {}): Promise<void> {
    const owner = name === 'shop' ? this.pick([ADMIN, OPERATOR]) : ADMIN
    const plan = await this.order(verb, verb === 'apply' ? input : { name, ...input }, owner)
    if (!('temporary' in input) && plan.consequences?.some(({ text }) => /can read its data .*: ci$/.test(text)))
      this.#granted.add(`the token reads ${name} in ${plan.app}`)
    await this.#judge()
    await this.interfere(name)
  }

  upload(app: string): void {
    this.plant({ kind: 'image', name: app, definition: { sha256: 'b'.repeat(64), bytes: 1, format: 'rootfs' } })
  }

  async applyFile(app: string, privileged = app === 'vault'): Promise<void> {
    this.upload(app)
    await this.step(app, 'apply', this.fileFor(app, fileOf(app, privileged)))
  }
}

/** Each leaves the application as it was. */
const EPISODES: ReadonlyArray<(contest: Contest, app: string) => Promise<void>> = [
  async (contest, app) => {
    await contest.step(app, 'stop')
    await contest.step(app, 'start')
  },
  async (contest, app) => {
    await contest.step(app, 'restore', { as: `${app}-staging` })
    await contest.step(app, 'restore', { as: `${app}-staging`, replace: true })
    await contest.step(app, 'remove', { name: `${app}-staging` })
  },
  async (contest, app) => {
    await contest.step(app, 'restore', { as: `${app}-verify-f8aff0`, temporary: true })
    await contest.step(app, 'remove', { name: `${app}-verify-f8aff0` })
  },
  async (contest, app) => {
    await contest.step(app, 'restore')
    await contest.step(app, 'restore', { undo: true })
  },
  async (contest, app) => {
    await contest.step(app, 'restore', { empty: ['data'] })
    await contest.applyFile(app, false)
    await contest.applyFile(app)
    await contest.step(app, 'restore', { undo: true })
  },
  async (contest, app) => {
    await contest.step(app, 'remove')
    await contest.applyFile(app)
  }
]

async function play(contest: Contest): Promise<void> {
  contest.plant({ kind: 'access-token', name: 'ci', definition: { scope, expiresAt: 8e15 } })
  for (const app of APPS) {
    await contest.interfere(app)
    contest.upload(app)
    await contest.order('apply', contest.fileFor(app, fileOf(app, app === 'vault')))
    contest.writeMarker(app)
    for (const row of contest.log.ofKind('route')) contest.log.change(row, { auth: PASSWORD })
  }
  for (const { app, episode } of contest.shuffled(APPS.flatMap(app => EPISODES.map(episode => ({ app, episode }))))) {
    await episode(contest, app)
    if (contest.markerIn(app) !== app) contest.breaches.add(`${app} has lost its data`)
  }
  await contest.preview('shop-pr', site('preview'), TOKEN)
}

t.test('data, hosts and passwords stay with their owners through the life of an application', async t => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const contest = new Contest(seed)
    await play(contest).catch((error: Error) => contest.breaches.add(`a permitted order fails: ${error.message}`))
    t.strictSame([...contest.breaches], [], `seed ${seed}`)
  }
})
