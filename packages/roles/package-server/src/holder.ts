/** Makes this node serve the package that the log names: fetches it, and replaces the server when it changes. */
import { statSync } from 'node:fs'
import { resolve } from 'node:path'
import { BOOT_REPORTS, publishFacts, SERVED_PACKAGE } from '@hivemind/contracts'
import type { Context } from '@hivemind/role'
import { BootReports } from './boot-reports.ts'
import type { Config } from './config.ts'
import { PackageServer } from './server.ts'
import { PackageStore, readPackage } from './store.ts'
import type { PackageView } from './view.ts'

const MEGABYTE = 1_000_000
/** How often the role checks whether the file was replaced. */
const CHECK_MS = 10_000

type PackageContext = Context<Config, PackageView>

/** `version` changes when the settings change, or the file is replaced. */
interface Serving {
  readonly server: PackageServer
  readonly version: string
  readonly sha256: string
}

export class PackageHolder {
  readonly #reports = new BootReports()
  #serving: Serving | null = null

  /** SHA-256 of the package that this node serves; empty for none. */
  get served(): string {
    return this.#serving?.sha256 ?? ''
  }
  /** The store is in the working directory of the role. */
  get store(): PackageStore {
    return new PackageStore(resolve('packages'))
  }

  async reconcile(view: PackageView, context: PackageContext): Promise<void> {
    const { config, report, again } = context
    again(Date.now() + CHECK_MS)
    this.#reports.expect(view.bootKeys)
    const path = config.file ?? (await this.#findAdded(view, context))
    if (path === null) {
      this.close()
      publishFacts(context, SERVED_PACKAGE, null)
      return report('has no package; add one: hivemind package add FILE')
    }
    const { size, mtimeMs } = statSync(path)
    const version = JSON.stringify([config, path, size, mtimeMs])
    if (version === this.#serving?.version) return
    const file = await readPackage(path)
    this.close()
    const { port, address, downloads, megabytesPerSecond } = config
    const server = new PackageServer({
      file,
      port,
      address,
      downloads,
      bytesPerSecond: megabytesPerSecond * MEGABYTE,
      reports: this.#reports,
      ...(config.file === undefined && { findOlder: sha256 => this.store.find(sha256) })
    })
    await server.listen()
    this.#serving = { server, version, sha256: file.sha256 }
    publishFacts(context, SERVED_PACKAGE, { sha256: file.sha256, port, ...(address === undefined ? {} : { address }) })
    report(`serves ${path}, SHA-256 ${file.sha256}`)
  }

  publishReports(context: PackageContext): void {
    const reports = this.#reports.takeChanged()
    if (reports !== null) publishFacts(context, BOOT_REPORTS, reports)
  }

  close(): void {
    this.#serving?.server.close()
    this.#serving = null
  }

  /** The file of the package that was added; null when there is none. One from another node is fetched first. */
  async #findAdded({ wanted, others }: PackageView, context: PackageContext): Promise<string | null> {
    const { report, signal, progress } = context
    const { store, served } = this
    if (served !== wanted?.sha256) store.keep(served, Date.now())
    store.prune(wanted?.sha256, Date.now())
    if (wanted === null) return null
    const path = store.pathOf(wanted.sha256)
    // The package that is being served has been hashed already. Any other may be damaged, and a fetch replaces it then.
    const isStored = served === wanted.sha256 ? store.find(served) !== null : await store.isIntact(wanted.sha256)
    if (isStored) return path
    const sources = others.filter(({ sha256 }) => sha256 === wanted.sha256)
    report(`fetches the package ${wanted.sha256} from ${sources.map(({ node }) => node).join(' or ') || 'nobody yet'}`)
    await store.fetch(
      wanted,
      sources.flatMap(({ urls }) => urls),
      signal,
      progress
    )
    return path
  }
}
