/** A real nginx with the configuration of some routes, in a directory of its own and on unix sockets. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type IncomingHttpHeaders, type RequestListener, request, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { config } from '../src/config.ts'
import { FILES, MODULES, NGINX } from '../src/files.ts'
import { renderConfig, type Settings } from '../src/nginx/config-text.ts'
import { prepareDirectory } from '../src/nginx/directory.ts'
import { type Instance, instanceAt, type Pools } from '../src/routes/instance.ts'
import { type Route, readRoute } from '../src/routes/route.ts'

const NEEDED = [NGINX, `${MODULES}/ngx_http_lua_module.so`, '/usr/share/lua/5.1/cjson']
export const skip = spawnSync('ls', NEEDED).status !== 0 && 'needs nginx with its Lua module'

export interface Answer {
  readonly status: number
  readonly text: string
  readonly headers: IncomingHttpHeaders
}

export function route(host: string, path: string, to: string, settings: object = {}): Route {
  const name = `${host}-${path.replaceAll(/[^a-z]/g, '')}`
  const read = readRoute({ id: name, name, definition: { host, path, to: [to], ...settings } })
  if (typeof read === 'string') throw new Error(read)
  return read
}

export class Nginx {
  readonly directory = mkdtempSync(join(tmpdir(), 'hm-nginx-'))
  #child: ChildProcess | null = null
  #output = ''
  readonly #servers: Server[] = []
  #updates = 0
  readonly #settings: Partial<Settings>

  readonly #edit: (config: string) => string

  constructor(settings: Partial<Settings> = {}, edit = (config: string): string => config) {
    this.#settings = settings
    this.#edit = edit
  }

  /**
   * @param more - other directives for HTTP
   * @param tls - where it accepts HTTPS; null for nowhere
   * @throws with what nginx says, when it does not start
   */
  async start(routes: readonly Route[], more = '', tls: Settings['tls'] = null): Promise<void> {
    const generation = this.#write(routes, more, tls)
    const words = ['-p', '.', '-c', FILES.config, '-e', 'stderr', '-g', 'daemon off;']
    const child = spawn(NGINX, words, { cwd: this.directory })
    this.#child = child
    child.stderr.on('data', part => {
      this.#output += String(part)
    })
    await this.#loaded(generation)
  }

  async reload(routes: readonly Route[]): Promise<void> {
    const generation = this.#write(routes, '', null)
    this.#child?.kill('SIGHUP')
    await this.#loaded(generation)
  }

  #write(routes: readonly Route[], more: string, tls: Settings['tls']): string {
    process.chdir(this.directory)
    const settings = { ...prepareDirectory(config.parse({}), 'test'), listen: ['unix:web.sock'], tls: tls ?? null }
    const { text, generation } = renderConfig(routes, { ...settings, ...this.#settings })
    writeFileSync(join(this.directory, FILES.config), this.#edit(text).replace(/}\n$/, `${more}}\n`))
    return generation
  }

  async #loaded(generation: string): Promise<void> {
    const loaded = async (): Promise<string> =>
      await this.ask('', '/generation', { socket: FILES.control }).then(
        ({ text }) => text,
        () => ''
      )
    while ((await loaded()) !== generation) {
      if (this.#child?.exitCode !== null) throw new Error(this.#output)
      await delay(20)
    }
  }

  async ask(
    host: string,
    path: string,
    {
      socket = 'web.sock',
      method = 'GET',
      body = '',
      headers = {}
    }: {
      readonly socket?: string
      readonly method?: string
      readonly body?: string
      readonly headers?: Readonly<Record<string, string>>
    } = {}
  ): Promise<Answer> {
    return await new Promise((resolve, reject) => {
      const socketPath = join(this.directory, socket)
      const options = { socketPath, path, method, headers: { host, ...headers }, agent: false, maxHeaderSize: 131_072 }
      request(options, answer => {
        let text = ''
        answer
          .setEncoding('utf8')
          .on('data', part => {
            text += part
          })
          .on('error', reject)
          .on('end', () => resolve({ status: answer.statusCode ?? 0, text, headers: answer.headers }))
      })
        .on('error', reject)
        .end(body)
    })
  }

  get workers(): readonly number[] {
    const pid = this.#child?.pid ?? 0
    return readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim().split(' ').map(Number)
  }

  /** Start a web server, which by default answers with its name and what it was asked. */
  async serve(
    name: string,
    handler: RequestListener = (asked, answer) => {
      answer.end(`${name} ${asked.method} ${asked.url} ${asked.headers.host} ${asked.headers.cookie ?? ''}`.trim())
    }
  ): Promise<Instance> {
    const server = createServer({ maxHeaderSize: 65_536 }, handler)
    this.#servers.push(server)
    await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
    return instanceAt('127.0.0.1', (server.address() as AddressInfo).port, name)
  }

  /** The server of the last call of `serve`. */
  get lastServer(): Server {
    return this.#servers.at(-1) as Server
  }

  /** @returns the status of the answer */
  async putInstances(pools: Pools, index = ++this.#updates): Promise<number> {
    const body = JSON.stringify({ writer: 1, index, pools })
    return (await this.ask('', '/instances', { socket: FILES.control, method: 'PUT', body })).status
  }

  /** What it has written to stderr; all of it when it has stopped. */
  get output(): string {
    return this.#output
  }

  async stop(): Promise<void> {
    for (const server of this.#servers) server.close().closeAllConnections()
    const child = this.#child
    if (child !== null && child.exitCode === null) {
      const ended = new Promise(resolve => child.on('close', resolve))
      child.kill('SIGTERM')
      await ended
    }
    rmSync(this.directory, { recursive: true, force: true })
  }
}
