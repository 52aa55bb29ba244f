/**
 * A certificate authority that goes by the calendar. pebble is written in Go, and keeps the true time. So it only
 * checks the orders, and its certificates are signed again here. Runs openssl under faketime.
 */
import { generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { runSystem } from '../../rig/cleanup.ts'
import { Pebble } from '../../rig/programs/pebble.ts'
import { OWN } from '../mixed/site.ts'
import { NODES } from '../mixed/steps.ts'
import { DAY_MS, HOUR_MS } from './dates.ts'
import type { World } from './world.ts'

export const LIFETIME_DAYS = 90
const WHOLE_RUN_DAYS = 1_000

const opensslAt = (ms: number, line: string, ...more: readonly string[]): string =>
  runSystem('faketime', `@${Math.floor(ms / 1_000)}`, 'openssl', ...line.split(' '), ...more)

export class Authority {
  readonly root: X509Certificate
  readonly #world: World
  readonly #files: { readonly root: string; readonly key: string }

  constructor(world: World) {
    this.#world = world
    this.#files = { root: world.site.path('root.crt'), key: world.site.path('root.key') }
    opensslAt(
      world.now - LIFETIME_DAYS * DAY_MS,
      `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=calendar -days ${WHOLE_RUN_DAYS}`,
      '-keyout',
      this.#files.key,
      '-out',
      this.#files.root
    )
    this.root = new X509Certificate(readFileSync(this.#files.root))
  }

  /** Begin to take orders. @returns the settings with which the role `certificates` places them */
  async start(): Promise<object> {
    const { site } = this.#world
    const address = site.network.ip(OWN)
    const pebble = new Pebble(site.path(''), {
      address,
      balancer: site.network.ip(NODES[0]),
      credentials: this.issue(`IP:${address}`, this.#world.now - HOUR_MS, WHOLE_RUN_DAYS),
      reissue: chain => {
        const { publicKey, subjectAltName = '' } = new X509Certificate(chain)
        this.#world.journal.note(`the CA issues a certificate for ${subjectAltName}`)
        return this.#sign(publicKey, subjectAltName, this.#world.now - HOUR_MS, LIFETIME_DAYS)
      }
    })
    site.cleanup.add(() => void pebble.close())
    await pebble.start(80)
    return { agreed: true, directory: pebble.url, caFile: this.#files.root, resolvers: [pebble.nameServer] }
  }

  /** @param names - such as `DNS:shop.test` */
  issue(names: string, fromMs: number, days = LIFETIME_DAYS): { readonly key: string; readonly cert: string } {
    const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
    const key = String(privateKey.export({ type: 'pkcs8', format: 'pem' }))
    return { key, cert: this.#sign(publicKey, names, fromMs, days) }
  }

  #sign(key: KeyObject, names: string, fromMs: number, days: number): string {
    const { site } = this.#world
    const leaf = opensslAt(
      fromMs,
      `x509 -new -subj /O=customer -days ${days}`,
      '-CA',
      this.#files.root,
      '-CAkey',
      this.#files.key,
      '-force_pubkey',
      site.write('leaf.pub', key.export({ type: 'spki', format: 'pem' })),
      '-extfile',
      site.write('leaf.ext', `subjectAltName=${names}`)
    )
    return leaf + String(this.root)
  }
}
