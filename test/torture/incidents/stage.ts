/** A cluster of three nodes, and the things that incidents break on it. Starts agents, web servers and clients. */
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { get } from '../../rig/clients/load.ts'
import { type Cleanup, expectOk, type Site, until } from '../../rig/index.ts'
import { applyFile, appSite, HOSTS } from '../../rig/steps/applications.ts'

const REQUEST_MS = 500

/** A page that fails unless a command succeeds. */
const pageOf = (command: string): string =>
  `#!/bin/sh\n${command} || printf 'HTTP/1.1 500 Failed\\r\\n'\nprintf 'Content-Type: text/plain\\r\\n\\r\\nok'\n`

/** The program of every container. It runs the file /flaw first, which outlives a restart. */
const SERVE = 'test -e /flaw && . /flaw\nhttpd -f -p 8000 -h /site &\nwait $!\n'

/** No incident harms `a`, on which commands are typed. */
export async function startIncidentSite(cleanup: Cleanup): Promise<Site> {
  const site = appSite({ cleanup })
  cleanup.add(() => site.network.configure('client', 'link delete eth0')) // The next site needs its name at once.
  await site.voters(HOSTS.length)
  for (const node of HOSTS) await site.run(`node tag ${node} place=${node}`)
  await site.run('role enable host')
  await site.run('role enable nginx --on a')
  return site
}

/** Web servers and applications on a site, each with a client. */
export class Stage {
  readonly site: Site
  readonly #hosts = new Set<string>()
  readonly #servers = new Map<string, { node: string; port: number; child?: ChildProcess }>()
  #containers: Promise<void> | undefined

  constructor(site: Site) {
    this.site = site
    const clients = setInterval(() => {
      for (const host of this.#hosts) get(this.site.network.ip('a'), host).catch(() => {})
    }, REQUEST_MS)
    site.cleanup.add(() => clearInterval(clients))
  }

  /** A web server that is a registered service, with the route NAME.test and a client. */
  async publish(name: string, node = 'b'): Promise<void> {
    const port = 9_000 + this.#servers.size
    this.#servers.set(name, { node, port })
    this.setPage(name, 'true')
    this.listen(name, '0.0.0.0')
    await this.site.node(node).run('service register', name, '--port', `${port}`, '--check', `tcp:${port}`)
    await this.site.run(`route add ${name}.test --to service:${name}`)
    await this.#visit(name)
  }

  setPage(name: string, command: string): void {
    this.site.write(`${name}/cgi-bin/index.cgi`, pageOf(command), 0o755)
  }

  /** Ends the web server of a service, and starts it again if it gets an address. */
  listen(name: string, address: string | null): void {
    const server = this.#servers.get(name)
    if (server === undefined) throw new Error(`there is no service ${name}`)
    const [command = '', ...words] = [
      ...this.site.network.prefix(server.node),
      'busybox',
      'httpd',
      '-f',
      '-p',
      `${address}:${server.port}`
    ]
    const start = (): void => {
      if (address !== null) server.child = spawn(command, words, { cwd: this.site.path(name), stdio: 'ignore' })
    }
    if (server.child === undefined) start()
    else server.child.once('exit', start).kill()
  }

  /** Enables the roles for containers, and imports the image `site`. */
  async allowContainers(): Promise<void> {
    this.#containers ??= (async () => {
      await this.site.run('role enable hypervisor')
      await this.site.run('role enable hivemind-deployer')
      const archive = this.site.write(
        'site.tar',
        dockerArchive({ Cmd: ['/bin/sh', '/serve'] }, [
          [
            { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
            { type: 'link', name: 'bin/sh', text: 'busybox' },
            { type: 'file', name: 'serve', text: SERVE },
            { type: 'file', name: 'site/cgi-bin/index.cgi', text: pageOf('eval "$NEEDS"') }
          ]
        ])
      )
      await until('the image', async () => await this.site.run('image import site', archive))
    })()
    await this.#containers
  }

  /** @param services - keys of Compose by service; `web` gets the route NAME.test. @returns the file */
  compose(name: string, services: Readonly<Record<string, object>>): string {
    const base = { image: 'site', mem_limit: '32M', storage_opt: { size: '16M' }, stop_grace_period: '1s' }
    const route = { 'x-hivemind': { route: `${name}.test`, port: 8_000 } }
    return this.site.write(
      `${name}/compose.yaml`,
      JSON.stringify({
        name,
        services: Object.fromEntries(
          Object.entries(services).map(([service, keys]) => [
            service,
            { ...base, ...(service === 'web' && route), ...keys }
          ])
        ),
        volumes: { data: { 'x-hivemind': { size: '16M' } } }
      })
    )
  }

  async deploy(name: string, services: Readonly<Record<string, object>> = { web: {} }): Promise<void> {
    await this.allowContainers()
    expectOk(await applyFile(this.site, this.compose(name, services), ['--yes']))
    if ('web' in services) await this.#visit(name)
  }

  /** The script may end its own container, so its exit code means nothing. */
  async inside(app: string, service: string, script: string): Promise<void> {
    await this.site.a.try(`app exec ${app} ${service} -- sh -c`, script)
  }

  /** From now on, a service runs this script before its server. */
  async plant(app: string, service: string, flaw: string): Promise<void> {
    await this.inside(app, service, `echo '${flaw}' > /flaw; kill $(busybox pidof httpd)`)
  }

  async #visit(name: string): Promise<void> {
    const host = `${name}.test`
    await until(`an answer of ${host}`, async () => (await get(this.site.network.ip('a'), host)).status === 200)
    this.#hosts.add(host)
  }
}
