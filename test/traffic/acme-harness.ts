/**
 * The roles `certificates` and `dns` in harnesses, and the CA pebble. It asks a real resolver (unbound), which has the
 * zone `customer.example` itself and asks our name server for all other names. Everything listens on 127.0.0.1.
 */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ResourceRow } from '@hivemind/role'
import { type Harness, harness } from '@hivemind/role/harness'
import { role as certificates } from '../../packages/roles/certificates/src/index.ts'
import { role as dns } from '../../packages/roles/dns/src/index.ts'
import { freePort, until } from '../rig/index.ts'
import { hasPebble, Pebble } from '../rig/programs/pebble.ts'

const UNBOUND = '/usr/sbin/unbound'
export const skip = (!hasPebble || spawnSync(UNBOUND, ['-V']).status !== 0) && 'needs pebble and unbound'

const CUSTOMER = `$ORIGIN customer.example.
@ 1 SOA ns admin 1 60 60 60 1
@ 1 NS ns
_acme-challenge.good 1 CNAME good.customer.example._acme-challenge.hive.example.
_acme-challenge.wrong 1 CNAME elsewhere
elsewhere 1 TXT other
`

const unboundConfig = (directory: string, port: number, nameServer: number): string => `server:
  interface: 127.0.0.1@${port}
  outgoing-interface: 127.0.0.1
  do-ip6: no
  directory: "${directory}"
  chroot: ""
  username: ""
  pidfile: ""
  use-syslog: no
  do-not-query-localhost: no
  module-config: "iterator"
  qname-minimisation: no
  cache-max-ttl: 0
remote-control:
  control-enable: no
auth-zone:
  name: "customer.example"
  zonefile: "customer.zone"
  for-downstream: no
stub-zone:
  name: "."
  stub-addr: 127.0.0.1@${nameServer}
stub-zone:
  name: "hive.example"
  stub-addr: 127.0.0.1@${nameServer}
`

const MEMBERS = [{ id: '12D3KooWa', name: 'a', addresses: ['127.0.0.1:7'], reachable: true, publishes: ['dns'] }]

export const resource = (kind: string, name: string, definition: object): ResourceRow => ({
  id: name,
  kind,
  name,
  definition: { ...definition },
  tags: {},
  parent: '',
  keys: [],
  version: 1
})

export class AcmeHarness {
  readonly #directory = mkdtempSync(join(tmpdir(), 'hm-acme-'))
  readonly pebble = new Pebble(this.#directory)
  /** While it is set, the name server learns of no changes. */
  isNameServerBehind = false
  #unbound: ChildProcess | null = null
  #resolver = ''
  #nameServer: Harness | null = null
  #holder: Harness | null = null
  #timer: NodeJS.Timeout | undefined

  async start(): Promise<void> {
    process.chdir(this.#directory)
    const port = await freePort()
    const nameServer = await freePort()
    this.#resolver = `127.0.0.1:${port}`
    // The CA is not led to the zone `hidden.customer.example`.
    const zones = { zone: 'hive.example', zones: ['hidden.customer.example'] }
    this.#nameServer = harness(dns, { config: { ...zones, listen: `127.0.0.1:${nameServer}`, workers: 0 } })
    await this.#nameServer.apply({ members: MEMBERS }).grant().settled()
    writeFileSync('customer.zone', CUSTOMER)
    writeFileSync('unbound.conf', unboundConfig(this.#directory, port, nameServer))
    this.#unbound = spawn(UNBOUND, ['-d', '-c', join(this.#directory, 'unbound.conf')], { stdio: 'ignore' })
    await until('unbound', async () => (await this.texts('elsewhere.customer.example')).length > 0)
    await this.pebble.start(await freePort(), this.#resolver)
    this.#timer = setInterval(() => this.#exchange(), 10)
  }

  /** Give the role `certificates` to a new node, in a cluster with these resources. */
  async hold(resources: readonly ResourceRow[] = []): Promise<Harness> {
    await this.#holder?.stop()
    const { url: directory, caFile } = this.pebble
    this.#holder = harness(certificates, { config: { agreed: true, directory, caFile, resolvers: [this.#resolver] } })
    this.#holder.apply({ members: MEMBERS, resources })
    this.#exchange()
    await this.#holder.grant().settled()
    return this.#holder
  }

  /** What agents do: the log goes to the name server, and its facts come back. */
  #exchange(): void {
    if (this.#holder === null || this.#nameServer === null) return
    const resources = this.#holder.resources.filter(({ kind }) => kind === 'certificate')
    if (!this.isNameServerBehind) this.#nameServer.apply({ resources })
    const facts = this.#nameServer.published.get('dns') ?? {}
    this.#holder.apply({
      feeds: [{ topic: 'dns', origin: '12D3KooWa', boot: 1, seq: performance.now(), at: 0, facts }]
    })
  }

  /** The TXT records that the CA would find. */
  async texts(name: string): Promise<readonly string[]> {
    const resolver = new Resolver()
    resolver.setServers([this.#resolver])
    return (await resolver.resolveTxt(name).catch(() => [])).flat()
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await this.#holder?.stop()
    await this.#nameServer?.stop()
    await this.pebble.stop()
    if (this.#unbound?.kill('SIGKILL') === true) await once(this.#unbound, 'exit')
    process.chdir(tmpdir())
    rmSync(this.#directory, { recursive: true, force: true })
  }
}
