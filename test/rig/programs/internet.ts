/**
 * What the manual's machines reach beyond each other: a name server, and under their real names Docker Hub, Let's
 * Encrypt, Hetzner Cloud and a webhook. All are local. Call `enterOwnNetwork` first.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type IncomingMessage, request as plainRequest, type ServerResponse } from 'node:http'
import { createServer, request, type Server } from 'node:https'
import { join } from 'node:path'
import { push, type Registry, startRegistry } from '../../../packages/roles/hypervisor/test/support/registry.ts'
import { FakeProvider } from '../../../packages/sdk/clouds/test/fake-provider.ts'
import { runSystem } from '../cleanup.ts'
import { buildImage } from '../fixtures/images/debian-images.ts'
import { writeNginxImage } from '../fixtures/images/nginx-image.ts'
import { createLan, GATEWAY } from '../hosts/network.ts'
import { Pebble } from './pebble.ts'

const HOSTS = {
  registry: 'registry-1.docker.io',
  ca: 'acme-v02.api.letsencrypt.org',
  cloud: 'api.hetzner.cloud',
  webhook: 'hooks.example.org'
} as const
const priced = (gross: string): object => ({
  prices: ['fsn1', 'nbg1', 'hel1'].map(location => ({
    location,
    price_monthly: { gross },
    price_hourly: { gross: '0.01' }
  }))
})
/** The sizes and images that the manual orders. */
const CATALOGUE = {
  '/pricing': {
    pricing: {
      server_types: [
        { name: 'cx23', ...priced('4.00') },
        { name: 'cx33', ...priced('6.00') },
        { name: 'cpx22', ...priced('8.00') }
      ],
      primary_ips: [{ type: 'ipv4', ...priced('0.50') }]
    }
  },
  '/images': { images: [{ id: 1 }] }
}

/** Each writes an image of Docker Hub into a directory, and returns the path of the archive. */
const IMAGES: Readonly<Record<string, (directory: string) => string>> = {
  'nginx:alpine': writeNginxImage,
  'postgres:15'(directory) {
    const archive = join(directory, 'postgres.tar')
    buildImage('postgres', archive)
    return archive
  }
}

export class Internet {
  /** The certificates that a machine needs to trust the servers, and what the CA issues. */
  trusted = ''
  readonly #directory: string
  readonly #ca: Pebble
  readonly #cloud = new FakeProvider('hetzner')
  readonly #offered = new Set<string>()
  #registry: Registry | null = null
  #nameServer: ChildProcess | null = null
  #front: Server | null = null

  constructor(directory: string) {
    this.#directory = directory
    this.#ca = new Pebble(directory)
    Object.assign(this.#cloud.catalogue, CATALOGUE)
  }

  async start(): Promise<void> {
    createLan()
    this.#startNameServer()
    await Promise.all([this.#ca.start(80, `${GATEWAY}:53`), this.#cloud.listen()])
    const key = join(this.#directory, 'front.key')
    const cert = join(this.#directory, 'front.crt')
    const names = `subjectAltName=${Object.values(HOSTS)
      .map(host => `DNS:${host}`)
      .join()}`
    const kind = ['-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=internet']
    runSystem('openssl', 'req', ...kind, '-addext', names, '-keyout', key, '-out', cert)
    this.trusted = readFileSync(cert, 'utf8') + (await this.#ca.root())
    this.#front = createServer({ key: readFileSync(key), cert: readFileSync(cert) }, this.#forward.bind(this))
    await once(this.#front.listen(443, GATEWAY), 'listening')
  }

  /** The reader's domain leads to `a`. No other names exist. */
  #startNameServer(): void {
    this.#nameServer = spawn(
      'dnsmasq',
      [
        '--keep-in-foreground',
        '--conf-file=/dev/null',
        '--pid-file=',
        '--no-resolv',
        '--no-hosts',
        '--local=/#/',
        '--address=/example.com/10.0.0.1',
        '--local=/example.com/',
        `--address=/${Object.values(HOSTS).join('/')}/${GATEWAY}`
      ],
      { stdio: 'ignore' }
    )
  }

  /** Only those that a text names, because each takes seconds to build. */
  async offerImages(text: string): Promise<void> {
    for (const [name, write] of Object.entries(IMAGES)) {
      if (!text.includes(name) || this.#offered.has(name)) continue
      this.#offered.add(name)
      this.#registry ??= await startRegistry(this.#directory)
      await push(`docker-archive:${write(this.#directory)}`, this.#registry, `library/${name}`)
    }
  }

  #forward(asked: IncomingMessage, answer: ServerResponse): void {
    const { method, headers, url = '' } = asked
    const servers: Readonly<Record<string, string>> = {
      [HOSTS.ca]: this.#ca.url,
      [HOSTS.cloud]: this.#cloud.url,
      [HOSTS.registry]: `http://127.0.0.1:${this.#registry?.port ?? 1}`
    }
    const server = servers[headers.host ?? '']
    if (server === undefined) return void asked.resume().on('end', () => answer.end())
    const target = new URL(url === '/directory' ? server : url, server)
    const send = target.protocol === 'https:' ? request : plainRequest
    const onward = send(target, { method, headers, rejectUnauthorized: false }, found =>
      found.pipe(answer.writeHead(found.statusCode ?? 502, found.headers))
    )
    asked.pipe(onward).on('error', () => answer.destroy())
  }

  async stop(): Promise<void> {
    this.#nameServer?.kill('SIGKILL')
    this.#registry?.stop()
    this.#front?.close().closeAllConnections()
    await Promise.all([this.#ca.stop(), this.#cloud[Symbol.asyncDispose]()])
  }
}
