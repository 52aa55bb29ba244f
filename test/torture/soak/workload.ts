/** What a team does to its cluster in each round of a soak. Runs commands, which start buildah, runc and restic. */
import { randomBytes } from 'node:crypto'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { isOpenRun } from '@hivemind/contracts'
import { get } from '../../rig/clients/load.ts'
import { APP, Shop, WEB } from '../../rig/fixtures/shop.ts'
import { expectOk, type Site, until } from '../../rig/index.ts'
import { applyFile, balancersOf, jobRuns } from '../../rig/steps/applications.ts'

/** By their names. */
export type Steps = Readonly<Record<string, () => Promise<unknown>>>

export interface Workload {
  readonly nodes: number
  /** How much it has done so far. */
  readonly summary: string
  /** What has failed beside the steps, until somebody takes it out. */
  readonly failures: string[]
  /** @param signal - ends what it does beside the steps */
  start: (signal: AbortSignal) => Promise<void>
  steps: (round: number) => Steps
}

/** Two have all that passes between nodes. Each gets one replica, so that all rounds end alike. */
const NODES = 2
const JOB = 'report'
const REQUEST_PAUSE_MS = 500
const LAYER_BYTES = 256 * 1_024

const BASE = `x-base: &base
  build: image
  command: [sh, /site/serve.sh]
  mem_limit: 32M
  storage_opt: { size: 64M }
  volumes: ["./site:/site:ro"]
`

const shopOf = (round: number): string => `name: ${APP}
${BASE}services:
  db:
    <<: *base
    volumes: ["./site:/site:ro", "data:/data"]
    healthcheck: { test: "wget -q -O /dev/null http://127.0.0.1:8000/cgi-bin/healthz", interval: 30s }
  migrate:
    <<: *base
    command: [sh, -c, "wget -q -O - http://db:8000/cgi-bin/migrations?${round}"]
    depends_on: { db: { condition: service_healthy } }
  web:
    <<: *base
    build: { context: image, dockerfile: Dockerfile.web }
    environment: { VERSION: "${round}" }
    depends_on: { migrate: { condition: service_completed_successfully } }
    deploy: { replicas: ${NODES} }
    x-hivemind: { route: ${WEB}, port: 8000 }
  ${JOB}:
    <<: *base
    command: [sh, -c, "wget -q -O - http://db:8000/cgi-bin/about"]
    x-hivemind: { schedule: "* * * * *" }
volumes: { data: { x-hivemind: { backup: daily } } }
`

const previewOf = (name: string): string => `name: ${name}
${BASE}services:
  web:
    <<: *base
    volumes: ["./site:/site:ro", "data:/data"]
    x-hivemind: { route: ${name}.test, port: 8000 }
volumes: { data: {} }
`

export class Team implements Workload {
  readonly nodes = NODES
  readonly failures: string[] = []
  readonly #site: Site
  readonly #project: string
  #requests = 0

  constructor(site: Site) {
    this.#site = site
    this.#project = dirname(new Shop(site.directory).file)
    const steps = ['FROM scratch', 'COPY busybox /bin/busybox', 'COPY busybox /bin/sh', 'COPY code /code']
    this.#write('image/Dockerfile.web', steps.join('\n'))
  }

  get summary(): string {
    return `${this.#requests} requests`
  }

  async start(signal: AbortSignal): Promise<void> {
    const repository = this.#site.path('repository')
    mkdirSync(repository)
    const { recoveryKey } = (await this.#site.json('secret rotate')).item
    await this.#site.run('backup enable', repository, '--recovery-key-file', this.#write('key', recoveryKey))
    await this.#deploy(0)
    void this.#sendRequests(signal)
  }

  steps(round: number): Steps {
    const command = ['app', 'run', APP, JOB, '--entrypoint', 'busybox', 'true']
    return {
      'the deployment': async () => await this.#deploy(round),
      ...(round % 2 === 0
        ? { 'the preview': async () => await this.#preview(`preview-${round}`) }
        : { 'the command': async () => await this.#site.run(command) }),
      'the backup': async () => await this.#site.run('app backup', APP),
      'the job': async () => await this.#checkJob()
    }
  }

  /** Send two requests a second to the balancers in turn. */
  async #sendRequests(signal: AbortSignal): Promise<void> {
    const addresses = balancersOf(this.#site)
    for (; !signal.aborted; await pause(REQUEST_PAUSE_MS)) {
      const address = addresses[this.#requests++ % NODES] ?? ''
      const { status, body } = await get(address, WEB, `/cgi-bin/about/${this.#requests}`).catch(error => ({
        status: 0,
        body: String(error)
      }))
      if (status !== 200) this.failures.push(`a request to ${address} has failed: ${status} ${body.slice(0, 120)}`)
    }
  }

  async #deploy(round: number): Promise<void> {
    this.#write('image/code', randomBytes(LAYER_BYTES))
    expectOk(await applyFile(this.#site, this.#write('compose.yaml', shopOf(round)), ['--yes']))
  }

  /** @param name - a new one each time, so that what is remembered by name piles up */
  async #preview(name: string): Promise<void> {
    expectOk(await applyFile(this.#site, this.#write('preview.yaml', previewOf(name)), ['--yes', '--expires', '10m']))
    await this.#site.run('app remove', name, '--yes')
  }

  async #checkJob(): Promise<void> {
    const last = await until('a run', async () => (await jobRuns(this.#site, APP, JOB)).find(run => !isOpenRun(run)))
    if (last.state !== 'succeeded') throw new Error(`run ${last.run} is ${last.state}: ${last.note}`)
  }

  /** @returns the path of the file */
  #write(name: string, content: string | Buffer): string {
    const path = join(this.#project, name)
    writeFileSync(path, content, { mode: 0o600 })
    return path
  }
}
