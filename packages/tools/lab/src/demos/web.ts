/** `hivemind lab web`: waves of requests go through nginx to a pool of web servers, which follows the load. */
import { EXIT, type ExitCode, LIMITS } from '@hivemind/base'
import { type Context, pause, usageError } from '@hivemind/command'
import { formatDuration, paint, type Style } from '@hivemind/command/output'
import { HttpClients } from '../clients/http-clients.ts'
import { choosePorts, planLab } from '../cluster/lab-file.ts'
import { runCommand, startLab } from '../cluster/start.ts'
import { type DemoOptions, inDemoDirectory, machinesOf } from '../harness/directory.ts'
import { lastExplained } from '../harness/explanations.ts'
import { replayDecisions } from '../harness/machines.ts'
import { type DemoFigures, runDemo } from '../harness/pool-demo.ts'
import { poolOptions } from '../harness/pool-options.ts'
import { NGINX_PROGRAMS, requirePrograms } from '../harness/programs.ts'
import { HANDLING_MS, type LoadPlan, poolFor, requestsAt, SLOTS } from './web-plan.ts'

const REQUESTS_MAX = 1_000
const WAVE_MS = 120_000
/** How long the demo waits at its end for the requests that are still open. */
const ANSWER_MS = 60_000
const POLL_MS = 50

interface WebOptions extends DemoOptions {
  readonly requests: number
  readonly voters: number
}

export async function runWebDemo(
  context: Context,
  { requests: most, voters, for: endMs, dir }: WebOptions
): Promise<ExitCode> {
  if (most > REQUESTS_MAX) throw usageError(`--requests must be 1 to ${REQUESTS_MAX}; found ${most}`)
  if (voters > LIMITS.votersMax) throw usageError(`--voters must be 1 to ${LIMITS.votersMax}; found ${voters}`)
  requirePrograms(NGINX_PROGRAMS)
  const plan = { most, waveMs: endMs ?? WAVE_MS }
  return await inDemoDirectory(
    context,
    'web',
    dir,
    async directory =>
      await showWeb(context, await startWebCluster(context, directory, voters, plan), plan, endMs ?? Infinity)
  )
}

async function showWeb(
  context: Context,
  { dataDir, urls }: WebCluster,
  plan: LoadPlan,
  endMs: number
): Promise<ExitCode> {
  const clients = new HttpClients(urls, HOST)
  let movedMs = 0
  let due = 0
  return await runDemo(context, dataDir, endMs, {
    kind: 'WebDemo',
    load: 'OPEN REQUESTS',
    wanted: 1,
    isReady: async () =>
      await Promise.all(urls.map(async url => await clients.ask(url))).then(
        () => true,
        () => false
      ),
    move(ms) {
      due += (requestsAt(plan, ms) * (ms - movedMs)) / 1_000
      movedMs = ms
      while (clients.sent < Math.floor(due)) clients.send()
    },
    clientsText: style => requestsText(clients, requestsAt(plan, movedMs), style),
    async settle() {
      const untilMs = performance.now() + ANSWER_MS
      while (clients.open > 0 && performance.now() < untilMs) await pause(POLL_MS, new AbortController().signal)
    },
    finish: async (figures, client) =>
      showFigures(context, { ...figures, decisions: await replayDecisions(client) }, clients),
    stop: async () => clients.stop()
  })
}

function requestsText({ figures, open }: HttpClients, perSecond: number, style: Style): string {
  const { recentMs, p99Ms, failed } = figures
  const bad = paint(style, failed > 0 ? 'red' : 'green', `${failed} failed`)
  return (
    `${Math.round(perSecond)} requests a second, ${open} open, ${bad}; median ${formatDuration(recentMs)}, ` +
    `p99 of all ${formatDuration(p99Ms)}`
  )
}

interface WebFigures extends DemoFigures {
  readonly decisions: Awaited<ReturnType<typeof replayDecisions>>
}

function showFigures(
  context: Context,
  { seconds, machines, decisions, why }: WebFigures,
  { figures }: HttpClients
): ExitCode {
  const { recentMs: _recent, ...requests } = figures
  const { sent, failed, medianMs, p99Ms, longestMs, problems } = requests
  const times = `median ${formatDuration(medianMs)}, p99 ${formatDuration(p99Ms)}, longest ${formatDuration(longestMs)}`
  context.output.show({
    kind: 'WebDemo',
    item: { seconds, requests, machines, decisions, why },
    text: style =>
      [
        ...lastExplained(why, style),
        '',
        `requests: ${sent}, ${paint(style, failed > 0 ? 'red' : 'green', `${failed} failed`)}; ${times}`,
        `machines: ${machines.created} created, ${machines.deleted} deleted, at most ${machines.most} at a time`,
        `decisions: ${decisions.recorded} in the log, ${decisions.replayedSame} gave the same result when replayed`,
        ...problems
      ].join('\n')
  })
  return failed === 0 && requests.answered === sent ? EXIT.ok : EXIT.failure
}

const HOST = 'shop.example.com'
const POOL = 'web'

interface WebCluster {
  /** Data directory of the first voter. */
  readonly dataDir: string
  /** The URL of nginx on each voter. */
  readonly urls: readonly string[]
}

/** Start the voters, and enable everything with the commands that a user would type. */
async function startWebCluster(context: Context, dir: string, voters: number, plan: LoadPlan): Promise<WebCluster> {
  const [webPort = 0, shopPort = 0, ...ports] = await choosePorts(0, 2 + voters)
  const agents = planLab(dir, voters, 0, ports)
  await startLab(context, dir, agents)
  const dataDir = agents[0]?.dataDir ?? ''
  const names = agents.map(({ name }) => name)
  const addresses = Object.fromEntries(names.map((name, at) => [name, `127.0.0.${at + 1}`]))
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  const enable = async (role: string, where: readonly string[], settings: object): Promise<unknown> =>
    await run('role', 'enable', role, ...where, '--config', JSON.stringify(settings))
  const command = [process.execPath, process.argv[1] ?? '']
  const local = { directory: machinesOf(dir), command, isolation: 'processes' }
  await enable('nginx', ['--on', names.join()], { port: webPort, address: addresses })
  await enable('@hivemind/role-nginx/lab-shop', ['-l', `pool=${POOL}`], {
    port: shopPort,
    slots: SLOTS,
    handlingMs: HANDLING_MS
  })
  await enable('fleet', ['--on', names.join()], { providers: { local } })
  await run('route', 'add', HOST, '--to', 'service:shop', '--test', 'GET /')
  await run('pool', 'add', POOL, ...poolOptions(poolFor(plan)))
  return { dataDir, urls: Object.values(addresses).map(address => `http://${address}:${webPort}/`) }
}
