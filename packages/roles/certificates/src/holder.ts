/** The holder of the role: it keeps the certificates in line with routes and settings, and starts their orders. */
import type { Sleep } from '@hivemind/role'
import { certificateNameFor, replacementNameFor } from './certificate.ts'
import type { Config } from './config.ts'
import { certificateProblems } from './monitoring/problems.ts'
import { Orders } from './orders.ts'
import { type Polls, Renewals } from './renewals.ts'
import { type CertificatesContext, change, create, remove } from './store.ts'
import { clearLegacyFailure } from './stored.ts'
import { followAuthority } from './transitions.ts'
import { isFor, uncovered, unneeded, type View } from './view.ts'

/** The most resources that one pass writes. Each write changes the view, so another pass follows for the rest. */
const CHANGES_MAX = 10
const RETRY_MS = 10_000

interface Work {
  readonly signal: AbortSignal
  readonly orders: Orders
  readonly renewals: Renewals
}

export class Holder {
  #work: Work | null = null
  #savedPolls: Polls = []

  /** The role sleeps until the CA is to be polled. It stays awake during a problem, which may get worse with time. */
  readonly sleep: Sleep<Config, View> = {
    until: context => {
      const { orders, renewals } = this.#workOf(context)
      const problems = certificateProblems(context.view, context.config.agreed, Date.now())
      return orders.isBusy || problems.length > 0 ? 0 : renewals.nextPoll(context)
    },
    save: () => this.#work?.renewals.polls,
    restore: polls => {
      this.#savedPolls = polls as Polls
    }
  }

  async reconcile(view: View, context: CertificatesContext): Promise<void> {
    const { config, report } = context
    report(
      config.agreed ? `${view.certificates.length} certificates` : 'only imported certificates: "agreed" is not set'
    )
    if (!config.agreed) return
    if (config.automatic) await writeAll(matchRoutes(view, context), context)
    await writeAll(reviseAll(context), context)
    this.#workOf(context).orders.startDue(context)
  }

  async pollRenewals(context: CertificatesContext): Promise<void> {
    await this.#workOf(context).renewals.poll(context)
  }

  /** A node that gets the role again begins anew: another one may have ordered meanwhile. */
  #workOf({ signal }: CertificatesContext): Work {
    if (this.#work?.signal !== signal) {
      const renewals = new Renewals(this.#savedPolls)
      this.#work = { signal, renewals, orders: new Orders(renewals) }
    }
    return this.#work
  }
}

async function writeAll(writes: ReadonlyArray<Promise<unknown>>, { log, again }: CertificatesContext): Promise<void> {
  for (const one of await Promise.allSettled(writes)) {
    if (one.status === 'fulfilled') continue
    log('warn', (one.reason as Error).message)
    again(Date.now() + RETRY_MS)
  }
}

/** Create certificates for the hosts of routes, and remove those that no route needs any more. */
function matchRoutes(view: View, context: CertificatesContext): ReadonlyArray<Promise<unknown>> {
  const now = Date.now()
  const names = new Set([...view.certificates, ...view.invalid].map(({ name }) => name))
  return [
    ...uncovered(view, now)
      .slice(0, CHANGES_MAX)
      .map(async host => {
        const name = certificateNameFor(host)
        const old = view.certificates.find(one => isFor(host, one))
        const grounds =
          old === undefined
            ? { cause: view.routeIndexes.get(host), reason: `a route has the host ${host}` }
            : { reason: `certificate ${old.name} does not serve ${host} any longer, or soon will not` }
        const free = names.has(name) ? replacementNameFor(host) : name
        await create([host], { automatic: true }, context, { name: free, ...grounds })
      }),
    ...unneeded(view, now)
      .slice(0, CHANGES_MAX)
      .map(async certificate => await remove(certificate, context, { reason: 'no route needs it any more' }))
  ]
}

const reviseAll = (context: CertificatesContext): ReadonlyArray<Promise<unknown>> =>
  context.view.certificates
    .flatMap(one => {
      const revision = followAuthority(one, context.config.directory) ?? clearLegacyFailure(one)
      return revision === null ? [] : [{ one, revision }]
    })
    .slice(0, CHANGES_MAX)
    .map(
      async ({ one, revision }) =>
        await change(one, context, ({ fingerprint }) => (fingerprint === one.fingerprint ? revision : {}), {
          reason: 'it follows the settings and the version of the role'
        })
    )
