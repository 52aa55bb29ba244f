/** The real commands of the deployer and of `placement`, on the log of the model of rollouts. */
import { Readable } from 'node:stream'
import { isDeepStrictEqual } from 'node:util'
import type { Plan } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import { ADMIN, compiled, Deployer, type Services } from '../../../packages/roles/deployer/test/deployer.ts'
import { directWriteProblem } from '../../../packages/roles/hypervisor/src/placement/checks/direct-writes.ts'
import { role as placement } from '../../../packages/roles/hypervisor/src/placement/index.ts'
import { PlacedModel } from '../../rig/fixtures/placed-model.ts'

export type Caller = NonNullable<Parameters<Deployer['order']>[2]>
export type Draft = Pick<ResourceRow, 'kind' | 'name' | 'definition'> & Partial<ResourceRow>

export const OF_SHOP = { 'hivemind-app': 'shop' }

export const volume = (name: string, tags: ResourceRow['tags'] = OF_SHOP): Draft => ({
  kind: 'vm',
  name: `volume.${name}`,
  tags,
  definition: { driver: 'hivemind-volume', disks: [{ name: 'root', sizeMiB: 64 }] }
})

export const network = (name: string, tags: ResourceRow['tags'] = OF_SHOP): Draft => ({
  kind: 'network',
  name,
  tags,
  definition: { subnet: `10.${name.length}.0.0/24`, vxlan: 100 + name.length, nameServers: ['192.0.2.53'] }
})

export const guest = (name: string, fields: object): Draft => ({
  kind: 'vm',
  name,
  definition: { driver: 'container', image: 'good', ...fields }
})

export const mounting = (...names: readonly string[]): object => ({
  volumes: names.map(name => ({ name, path: `/${name}` }))
})

export class SharedLog extends PlacedModel {
  readonly #deployer = new Deployer().finishUpgrade().role
  readonly #placement = harness({ ...placement, reconcile: async () => {} }, { secrets: {} }).grant()

  constructor(seed?: number) {
    super(seed)
    this.log.create('image', 'good', { sha256: 'a'.repeat(64), bytes: 1, format: 'rootfs' })
  }

  /** Write a resource without a check, as an earlier release may have left it. */
  plant({ kind, name, definition, ...fields }: Draft): void {
    this.log.create(kind, name, definition, { ...this.log.find(kind, name), definition, ...fields })
  }

  /** An operator's `resource create` or `resource change`. @returns why `placement` refuses it, or null */
  write(draft: Draft): string | null {
    const present = this.log.find(draft.kind, draft.name)
    const row = { id: '', tags: {}, parent: '', keys: [], version: 1, ...present, ...draft }
    const problem = directWriteProblem(row, this.placementView, { isAdmin: false })
    if (problem === null) this.plant(draft)
    return problem
  }

  protected get stateForAsks(): Parameters<Harness['apply']>[0] {
    return { resources: this.log.rows, members: this.view.members }
  }

  async ask(name: string, input: object, caller: Caller = ADMIN): Promise<unknown> {
    const role: Harness = name.startsWith('app-') ? this.#deployer : this.#placement
    role.apply(this.stateForAsks)
    const answer = await role.ask(name, input, caller)
    // A command with progress does its work while that is read.
    if (Symbol.asyncIterator in Object(answer)) await Readable.from(answer as AsyncIterable<unknown>).toArray()
    for (const row of this.log.rows) if (!role.resources.some(({ id }) => id === row.id)) this.log.remove(row)
    for (const { id, ...row } of role.resources) {
      if (isDeepStrictEqual(this.log.get(id), { id, ...row })) continue
      // A replacement keeps its ID, by which `--undo` finds its disk.
      this.plant('replaces' in row.definition ? { id, ...row } : row)
    }
    return answer
  }

  async apply(services: Services, caller: Caller = ADMIN, more: object = {}): Promise<Plan> {
    const { version } = this.client.app
    const templating = { templates: {}, stored: [], lackingDotEnv: [] }
    const request = { application: compiled(services), version, templating, ...more }
    return (await this.ask('app-apply', request, caller)) as Plan
  }

  async deploy(services: Services, caller?: Caller): Promise<Plan> {
    const plan = await this.apply(services, caller)
    await this.reach('done')
    await this.wait(1_000)
    return plan
  }

  async store(caller?: Caller): Promise<void> {
    await this.ask('app-env-set', { name: 'shop', variables: [{ name: 'KEY', value: 'gold' }] }, caller)
  }

  async removeApplication(): Promise<void> {
    await this.ask('app-remove', { name: 'shop' })
    await this.until(() => this.client.row === undefined)
  }
}
