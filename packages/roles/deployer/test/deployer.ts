/** The asks and the pruner of the deployer in a harness. Tests say themselves how each rollout ends. */
import { createHash } from 'node:crypto'
import {
  type AppStatus,
  imageNameOf,
  JOBS,
  type Plan,
  PROTECTED_VOLUMES,
  RELEASE_SNAPSHOT_SUPPORT,
  RUNTIME_OPTIONS,
  STORED_VARIABLES
} from '@hivemind/contracts'
import type { Loss, ResourceRow, Role } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import { deployerRole } from '../src/index.ts'
import { APP, type App } from '../src/kinds.ts'
import { OrderQueue } from '../src/orders/queue.ts'
import { GRACE_MS } from '../src/pruning/pruner.ts'

type Fields = Readonly<Record<string, unknown>>
export type Services = Readonly<Record<string, Fields>>
type Terms = Exclude<Parameters<Harness['ask']>[2], boolean | undefined>

export const OPERATOR = { asker: { permission: 'operator' }, author: 'person:otto@a' } as const
export const ADMIN = { asker: { permission: 'admin' }, author: 'person:ann@a' } as const

const hashOf = (text: string): string => createHash('sha256').update(text).digest('hex')
export const imageOf = (content: string, app = 'shop'): string => imageNameOf(app, hashOf(content))

/** Each service has the fields of a spec, and beside them `environment`, `secretTexts` and `content` of its image. */
export const compiled = (services: Services, app = 'shop') => ({
  name: app,
  services: Object.entries(services).map(([name, { environment = {}, secretTexts, content = 'v1', ...spec }]) => ({
    name,
    spec: { image: imageOf(String(content), app), ...spec },
    private: { environment, ...(secretTexts !== undefined && { secrets: secretTexts }) }
  }))
})

export class Deployer {
  nowMs = Date.UTC(2027, 0, 5)
  readonly role: Harness

  constructor(adapt = (role: Role): Role => role) {
    const role = adapt(deployerRole(new OrderQueue(() => this.nowMs)))
    this.role = harness({ ...role, reconcile: async () => {} }).grant()
  }

  finishUpgrade(): this {
    this.role.apply({
      capabilities: [RUNTIME_OPTIONS, PROTECTED_VOLUMES, JOBS, RELEASE_SNAPSHOT_SUPPORT.orders, STORED_VARIABLES]
    })
    return this
  }

  rows(kind: string): ResourceRow[] {
    return this.role.resources.filter(row => row.kind === kind)
  }
  names(kind: string): string[] {
    return this.rows(kind)
      .map(({ name }) => name)
      .sort()
  }
  app(name = 'shop'): App {
    return APP.schema.parse(this.rows(APP.name).find(row => row.name === name)?.definition)
  }

  /** Create or replace a resource; null removes it. */
  put(kind: string, name: string, definition: Fields | null, tags: ResourceRow['tags'] = {}): void {
    const old = this.rows(kind).find(row => row.name === name)
    const { id = `R${hashOf(kind + name).slice(0, 16)}`, version = 0, keys = [] } = old ?? {}
    const rows =
      definition === null ? [] : [{ id, kind, name, definition, tags, parent: '', keys, version: version + 1 }]
    this.role.apply({ resources: [...this.role.resources.filter(row => row !== old), ...rows] })
  }

  upload(name: string, content = name): void {
    this.put('image', name, { sha256: hashOf(content), bytes: 1, format: 'rootfs' })
  }

  async order(verb: string, input: Fields = {}, terms: Terms = OPERATOR): Promise<Plan> {
    return (await this.role.ask(`app-${verb}`, { name: 'shop', ...input }, terms)) as Plan
  }

  async plan(services: Services, terms: Terms = OPERATOR, app = 'shop'): Promise<Plan> {
    return (await this.role.ask(
      'app-apply',
      { application: compiled(services, app) },
      { ...terms, dryRun: true }
    )) as Plan
  }

  /** As the command does: plan, upload, order. */
  async apply(services: Services, { app = 'shop', ...more }: Fields = {}, terms: Terms = OPERATOR): Promise<Plan> {
    const application = compiled(services, String(app))
    const {
      result: { version }
    } = await accepting(async given => await this.plan(services, given, application.name), terms)
    for (const {
      spec: { image }
    } of application.services)
      if (!this.names('image').includes(image)) this.upload(image)
    return (await this.role.ask('app-apply', { application, version, ...more }, terms)) as Plan
  }

  async deploy(services: Services, terms: Terms = OPERATOR, app = 'shop'): Promise<void> {
    await this.apply(services, { app }, terms)
    this.end('succeeded', app)
  }

  end(how: 'succeeded' | 'rolled-back' | 'canary', name = 'shop'): void {
    const app = this.app(name)
    const failure = { service: 'web', replica: 'shop-web', reason: 'it has crashed' }
    const state =
      how === 'canary' ? { phase: how } : { phase: 'done', outcome: how, ...(how === 'rolled-back' && { failure }) }
    const serving = how === 'succeeded' ? app.wanted : app.serving
    this.put(APP.name, name, { ...app, serving, rollout: { release: app.wanted, since: this.nowMs, ...state } })
  }

  async show(): Promise<AppStatus> {
    return (await this.role.ask('app-show', { name: 'shop' }, true)) as AppStatus
  }

  async prune(ms = GRACE_MS): Promise<void> {
    await this.role.run('every.prune')
    this.nowMs += ms
    await this.role.run('every.prune')
  }
}

export const idOf = ({ kind, name }: Pick<Loss, 'kind' | 'name'>): string => `${kind}:${name}`

/** Give an order, and repeat it with the losses for which it is refused. */
export async function accepting<Result>(order: (terms: Terms) => Promise<Result>, terms: Terms = OPERATOR) {
  try {
    return { result: await order(terms), losses: [] }
  } catch (error) {
    const losses = (error as { details?: { losses?: readonly Loss[] } }).details?.losses?.map(idOf)
    if (losses === undefined) throw error
    return { result: await order({ ...terms, accept: [...(terms.accept ?? []), ...losses] }), losses }
  }
}

export const lossesOf = async (order: (terms: Terms) => Promise<unknown>, terms?: Terms): Promise<string[]> =>
  (await accepting(order, terms)).losses

/** Such as `web change: image`. */
export const changesIn = ({ services }: Plan): string[] =>
  services.map(
    ({ service, action, changes }) => `${service} ${action}${changes.length > 0 ? `: ${changes.join(', ')}` : ''}`
  )

/** A deployer whose writes fail after `fuse.left` of them, as if it had died. */
export function fused(fuse: { left: number }): (role: Role) => Role {
  const guarded = <Value extends object>(value: Value, names: readonly string[]): Value =>
    new Proxy(value, {
      get(target, name: string) {
        const found = Reflect.get(target, name)
        if (name === 'resources') return guarded(found as object, ['create', 'change'])
        if (!names.includes(name)) return found
        return async (...input: unknown[]) => {
          if (fuse.left-- <= 0) throw new Error('the holder has died')
          return await (found as (...input: unknown[]) => unknown)(...input)
        }
      }
    })
  const WRITES = ['propose', 'proposeAll', 'writeSecret', 'removeSecret']
  return role => {
    const prune = role.timedWork?.find(({ name }) => name === 'every.prune')
    if (prune === undefined) throw new Error('expected a timer')
    const asks = Object.entries(role.asks).map(([name, ask]): [string, typeof ask] => [
      name,
      { ...ask, answer: (input, context) => ask.answer(input, guarded(context, WRITES)) }
    ])
    return {
      ...role,
      asks: Object.fromEntries(asks),
      timedWork: [{ ...prune, run: async context => await prune.run(guarded(context, WRITES)) }]
    }
  }
}
