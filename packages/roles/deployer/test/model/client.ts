/** The orders of people, as they reach the log of the model. */
import { isDeepStrictEqual } from 'node:util'
import { serviceSpec, shadowOrder, withoutUpdateOrder } from '@hivemind/contracts'
import type { ResourceRow } from '@hivemind/role'
import type * as z from 'zod'
import { APP, type App, RELEASE, REVISION, type Release, releaseName, revisionName } from '../../src/kinds.ts'
import { pastAfter } from '../../src/state/history.ts'
import type { ModelLog } from './log.ts'
import type { Behaviour } from './node.ts'

export type Draft = Partial<z.input<typeof serviceSpec>> & { readonly image?: Behaviour }
export type Drafts = Readonly<Record<string, Draft>>

interface Terms {
  readonly canaryPercent?: number | undefined
  readonly shadow?: z.input<typeof shadowOrder> | undefined
  readonly takes?: Release['takes']
  readonly leaves?: Release['leaves']
  /** Whether the order is interrupted before its last write. */
  readonly isKilled?: boolean
}

const NO_APP: App = { version: 0, wanted: 0, serving: 0, scale: {}, past: [] }

export class ModelClient {
  readonly name: string
  /** The schedules of the next releases. */
  backups: Release['backups']
  unsaved: Release['unsaved']
  readonly #log: ModelLog

  constructor(log: ModelLog, name = 'shop') {
    this.#log = log
    this.name = name
  }

  get row(): ResourceRow | undefined {
    return this.#log.find(APP.name, this.name)
  }
  get app(): App {
    return APP.schema.parse(this.row?.definition ?? NO_APP)
  }

  servicesOf(number: number): Release['services'] {
    const row = this.#log.find(RELEASE.name, releaseName({ app: this.name, number }))
    return row === undefined ? {} : RELEASE.schema.parse(row.definition).services
  }

  #replace(kind: string, name: string, definition: ResourceRow['definition']): void {
    const left = this.#log.find(kind, name)
    if (left !== undefined) this.#log.remove(left)
    this.#log.create(kind, name, definition)
  }

  apply(drafts: Drafts, { canaryPercent, isKilled = false, shadow: terms, takes, leaves }: Terms = {}): void {
    const {
      name: app,
      app: { wanted, serving }
    } = this
    const shadow = terms && { ...shadowOrder.parse({ answers: 50, seconds: 20, ...terms }), unscaled: [] }
    const known = [this.servicesOf(serving), this.servicesOf(wanted)]
    const services = Object.fromEntries(
      Object.entries(drafts).map(([service, draft]) => {
        const given = serviceSpec.parse({ image: 'good', ...draft })
        const spec = { ...withoutUpdateOrder(given), replicas: 1 }
        const isSame = (number = 0): boolean =>
          isDeepStrictEqual(
            this.#log.find(REVISION.name, revisionName({ app, service, number }))?.definition['spec'],
            spec
          )
        const number = known.map(release => release[service]?.revision).find(isSame) ?? wanted + 1
        const images = { [spec.image]: 'a'.repeat(64) }
        const revision = { app, service, number, spec, images, secret: '', secretBytes: 0 }
        if (number > wanted) this.#replace(REVISION.name, revisionName(revision), revision)
        return [service, { revision: number, replicas: given.replicas }]
      })
    )
    const stopFirst = Object.keys(drafts).filter(name => drafts[name]?.stopsFirst)
    this.#release(
      { origin: 'apply', services, stopFirst, ...(takes && { takes }), ...(leaves && { leaves }) },
      isKilled ? null : { canaryPercent, shadow }
    )
  }

  rollback(restores: number): void {
    this.#release({ origin: 'rollback', restores, services: this.servicesOf(restores) }, { canaryPercent: undefined })
  }

  #release(content: Partial<Release>, order: Partial<App> | null): void {
    const { wanted } = this.app
    const release = {
      app: this.name,
      number: wanted + 1,
      author: 'test',
      at: 0,
      backups: this.backups,
      unsaved: this.unsaved,
      ...content
    }
    this.#replace(RELEASE.name, releaseName(release), release)
    if (order === null) return
    this.order({
      shadow: undefined,
      ...order,
      wanted: wanted + 1,
      past: pastAfter(this.app)
    })
  }

  order(fields: Partial<App>): void {
    const { row, app } = this
    const definition = { ...app, ...fields, version: app.version + 1 }
    if (row === undefined) this.#log.create(APP.name, this.name, definition)
    else this.#log.change(row, definition)
  }
}
