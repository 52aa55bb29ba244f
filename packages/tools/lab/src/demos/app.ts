/** `hivemind lab app`: deploys four versions of a shop under load. The last two are bad, and must be stopped. */
import { EXIT, type ExitCode } from '@hivemind/base'
import { type Context, dial, pause, socketAddr, throwIfInterrupted, usageError } from '@hivemind/command'
import { formatDuration, paint } from '@hivemind/command/output'
import { type Rollout, rolloutText } from '@hivemind/role-deployer/lab-client'
import { HttpClients } from '../clients/http-clients.ts'
import { openLabConsole } from '../cluster/console.ts'
import { enterNetwork } from '../cluster/own-network.ts'
import { runCommand } from '../cluster/start.ts'
import { type DemoOptions, inDemoDirectory, projectOf } from '../harness/directory.ts'
import { explainCreated, lastExplained } from '../harness/explanations.ts'
import { awaitHosts, startHosts } from '../harness/hosts.ts'
import { NGINX_PROGRAMS, type Program, requirePrograms } from '../harness/programs.ts'
import { BUSYBOX, composeFileOf, HOST, IMAGE, writeImage, writeVersion } from './shop.ts'

const PROGRAMS: readonly Program[] = [
  ...NGINX_PROGRAMS,
  ['/usr/sbin/runc', 'runc'],
  ['/usr/bin/conmon', 'conmon'],
  ['/usr/sbin/nft', 'nftables'],
  ['/usr/sbin/dnsmasq', 'dnsmasq-base'],
  [BUSYBOX, 'busybox-static']
]
const REQUESTS_PER_SECOND = 40
/** How long a version serves before the next one comes. The deployer needs these requests for its comparison. */
const BETWEEN_MS = 3_000
const POLL_MS = 50
const WAIT = '5m'

export async function runAppDemo(context: Context, { for: endMs = Infinity, dir }: DemoOptions): Promise<ExitCode> {
  requirePrograms(PROGRAMS)
  const { isolation, host, problem } = enterNetwork('auto', context.io.env)
  if (isolation !== 'namespaces')
    throw usageError(`nodes need their own network namespaces: ${problem}`, 'Run it as root.')
  return await inDemoDirectory(context, 'app', dir, async directory => {
    const startedMs = performance.now()
    const dataDir = await startHosts(context, directory, host)
    await openLabConsole(context, dataDir)
    return await new AppDemo(context, dataDir, projectOf(directory), `http://${host}/`).run(startedMs + endMs)
  })
}

class AppDemo {
  readonly #context: Context
  readonly #dataDir: string
  readonly #project: string
  readonly #clients: HttpClients
  readonly #rollouts: Rollout[] = []

  constructor(context: Context, dataDir: string, project: string, url: string) {
    this.#context = context
    this.#dataDir = dataDir
    this.#project = project
    this.#clients = new HttpClients([url], HOST)
  }

  async run(endMs: number): Promise<ExitCode> {
    const {
      io: { stop },
      progress
    } = this.#context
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
      progress.step('requests continue; Ctrl-C stops it')
      while (performance.now() < endMs && !stop.aborted) await pause(POLL_MS, stop)
      clearInterval(load)
      while (this.#clients.open > 0) await pause(POLL_MS, new AbortController().signal)
      return await this.#finish()
    } finally {
      clearInterval(load)
      this.#clients.stop()
    }
  }

  async #prepare(): Promise<void> {
    const layout = await writeImage(this.#project)
    await runCommand(this.#context, ['image', 'import', IMAGE, layout, '--data-dir', this.#dataDir])
    await awaitHosts(this.#context, this.#dataDir)
  }

  /** @param page - null for the broken version */
  async #deploy(page: string | null, options: readonly string[] = []): Promise<Rollout> {
    const {
      io: { stop },
      progress
    } = this.#context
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

  async #finish(): Promise<ExitCode> {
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
      kind: 'AppDemo',
      item: { requests, releases, rolledBack, stoppedByShadow, why },
      text: style =>
        [
          ...lastExplained(why, style),
          '',
          `releases: ${outcomes.join(', ')}`,
          `requests: ${sent}, ${paint(style, failed > 0 ? 'red' : 'green', `${failed} failed`)}; ` +
            `median ${formatDuration(medianMs)}, longest ${formatDuration(longestMs)}`,
          ...problems
        ].join('\n')
    })
    return rolledBack && stoppedByShadow && failed === 0 ? EXIT.ok : EXIT.failure
  }
}
