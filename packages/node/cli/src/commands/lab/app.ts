/** `hivemind lab app`. */
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, defineCommand, dial, pause, socketAddr, throwIfInterrupted, usageError } from '@hivemind/command'
import { formatDuration, paint } from '@hivemind/command/output'
import { type Rollout, rolloutText } from '@hivemind/role-deployer/lab-client'
import { BUSYBOX, composeFileOf, HOST, IMAGE, writeImage, writeVersion } from './app/shop.ts'
import { explainCreated, lastExplained } from './demo/explanations.ts'
import { awaitHosts, startHosts } from './demo/hosts.ts'
import { type Program, requirePrograms } from './demo/programs.ts'
import { inDemoDirectory } from './demo/run-demo.ts'
import { projectOf } from './demo/stop-demo.ts'
import { enterNetwork } from './fleet/own-network.ts'
import { openLabConsole } from './lab-console.ts'
import { runCommand } from './start-lab.ts'
import { HttpClients } from './web/http-clients.ts'
import { PROGRAMS as FOR_NGINX } from './web/web-cluster.ts'

const PROGRAMS: readonly Program[] = [
  ...FOR_NGINX, ['/usr/sbin/runc', 'runc'], ['/usr/bin/conmon', 'conmon'], ['/usr/sbin/nft', 'nftables'],
  ['/usr/sbin/dnsmasq', 'dnsmasq-base'], [BUSYBOX, 'busybox-static']
]
const REQUESTS_PER_SECOND = 40
/** The old version has requests for so long, with which the next one is compared. */
const BETWEEN_MS = 3_000
const POLL_MS = 50
const WAIT = '5m'

export const labApp = defineCommand({
  name: 'lab app',
  about: 'Deploy a small application on this machine under load, update it, and try two bad versions.',
  details: 'Starts a cluster of three real agents, each with a network of its own, and runs "hivemind apply" four ' +
    'times. The third version fails its test, and is rolled back. The fourth has a wrong price, and is stopped by its ' +
    'shadow. The containers have the BusyBox of this machine. It needs root and Linux. Ctrl-C stops and deletes ' +
    'everything. Exit code 1 means that a request failed, or that a bad version was not stopped.',
  examples: ['hivemind lab app', 'hivemind lab app --for 90s -o json'],
  operands: [],
  options: {
    for: {
      kind: 'duration', value: 'TIME', minimum: 10_000,
      about: 'End after that time, but not before the last version, and show the figures.'
    },
    dir: { kind: 'text', value: 'DIR', about: 'Directory for the data. The default is ~/.hivemind/lab-app.' }
  },
  async run ({ options: { for: endMs = Infinity, dir } }, context) {
    requirePrograms(PROGRAMS)
    const { isolation, host, problem } = enterNetwork('auto', context.io.env)
    if (isolation !== 'namespaces') throw usageError(`nodes need networks of their own: ${problem}`, 'Run it as root.')
    return await inDemoDirectory(context, 'app', dir, async directory => {
      const startedMs = performance.now()
      const dataDir = await startHosts(context, directory, host)
      await openLabConsole(context, dataDir)
      return await new AppDemo(context, dataDir, projectOf(directory), `http://${host}/`).run(startedMs + endMs)
    })
  }
})

class AppDemo {
  readonly #context: Context
  readonly #dataDir: string
  readonly #project: string
  readonly #clients: HttpClients
  readonly #rollouts: Rollout[] = []

  constructor (context: Context, dataDir: string, project: string, url: string) {
    this.#context = context
    this.#dataDir = dataDir
    this.#project = project
    this.#clients = new HttpClients([url], HOST)
  }

  async run (endMs: number): Promise<ExitCode> {
    const { io: { stop }, progress } = this.#context
    await this.#prepare()
    if ((await this.#deploy('version 1: tea costs 4.50')).outcome !== 'serving') return await this.#finish()
    const load = setInterval(() => this.#clients.send(), 1_000 / REQUESTS_PER_SECOND)
    try {
      for (const page of ['version 2: tea costs 4.50', null]) {
        await pause(BETWEEN_MS, stop)
        await this.#deploy(page)
      }
      await this.#deploy('version 2: tea costs 450', ['--shadow', '--promote'])
      if (endMs === Infinity) progress.hint(`Look around: hivemind app history shop --data-dir ${this.#dataDir}`)
      progress.step('requests go on; Ctrl-C stops it')
      while (performance.now() < endMs && !stop.aborted) await pause(POLL_MS, stop)
      clearInterval(load)
      while (this.#clients.open > 0) await pause(POLL_MS, new AbortController().signal)
      return await this.#finish()
    } finally {
      clearInterval(load)
      this.#clients.stop()
    }
  }

  async #prepare (): Promise<void> {
    const layout = await writeImage(this.#project)
    await runCommand(this.#context, ['image', 'import', IMAGE, layout, '--data-dir', this.#dataDir])
    await awaitHosts(this.#context, this.#dataDir)
  }

  /** @param page - null for the broken version */
  async #deploy (page: string | null, options: readonly string[] = []): Promise<Rollout> {
    const { io: { stop }, progress } = this.#context
    throwIfInterrupted(stop, 'Everything is being stopped.')
    writeVersion(this.#project, page)
    progress.step(
      `deploying ${page === null ? 'a version without its page' : `"${page}"`} ${options.join(' ')}`.trimEnd()
    )
    const words = [
      'apply',
      '--file',
      composeFileOf(this.#project),
      '--yes',
      ...options,
      '--wait',
      WAIT,
      '--data-dir',
      this.#dataDir
    ]
    const rollout = (await runCommand(this.#context, words, [EXIT.ok, EXIT.failure])) as Rollout
    this.#rollouts.push(rollout)
    progress.clear()
    progress.print(rolloutText(rollout, progress.style))
    progress.hint(`${this.#clients.sent} requests so far, ${this.#clients.figures.failed} failed`)
    return rollout
  }

  async #finish (): Promise<ExitCode> {
    const client = await dial(socketAddr(this.#dataDir), this.#context.globals.timeout)
    const why = await explainCreated(client).finally(() => client.close())
    const { recentMs: _recent, ...requests } = this.#clients.figures
    const { sent, failed, medianMs, longestMs, problems } = requests
    const releases = this.#rollouts.map(({ release, outcome, seconds, reason }) => ({
      release,
      outcome,
      seconds,
      reason
    }))
    const outcomes = releases.map(({ outcome }) => outcome)
    const rolledBack = outcomes.slice(0, 3).join() === 'serving,serving,rolled-back'
    const stoppedByShadow = outcomes[3] === 'shadowed' && this.#rollouts[3]?.verdict === 'different'
    this.#context.progress.clear()
    this.#context.output.show({
      kind: 'AppDemo', item: { requests, releases, rolledBack, stoppedByShadow, why },
      text: style => [
        ...lastExplained(why, style),
        '', `releases: ${outcomes.join(', ')}`,
        `requests: ${sent}, ${paint(style, failed > 0 ? 'red' : 'green', `${failed} failed`)}; ` +
          `median ${formatDuration(medianMs)}, longest ${formatDuration(longestMs)}`,
        ...problems
      ].join('\n')
    })
    return rolledBack && stoppedByShadow && failed === 0 ? EXIT.ok : EXIT.failure
  }
}
