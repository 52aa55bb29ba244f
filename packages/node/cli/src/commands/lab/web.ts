/** `hivemind lab web`. */
import { EXIT, type ExitCode, LIMITS } from '@hivemind/base'
import { type Context, defineCommand, pause, usageError } from '@hivemind/command'
import { formatDuration, paint, type Style } from '@hivemind/command/output'
import { lastExplained } from './demo/explanations.ts'
import { replayDecisions } from './demo/machines.ts'
import { requirePrograms } from './demo/programs.ts'
import { type DemoFigures, inDemoDirectory, runDemo } from './demo/run-demo.ts'
import { HttpClients } from './web/http-clients.ts'
import { type LoadPlan, requestsAt } from './web/load-plan.ts'
import { HOST, PROGRAMS, startWebCluster, type WebCluster } from './web/web-cluster.ts'

const REQUESTS_MAX = 1_000
const WAVE_MS = 120_000
/** Time for the last answers. */
const ANSWER_MS = 60_000
const POLL_MS = 50

export const labWeb = defineCommand({
  name: 'lab web',
  about: 'Show a web service on this machine whose nodes follow the load.',
  details: 'Starts a cluster with nginx on each voter, and a service whose machines (real agents, with the provider ' +
    'local) handle 80 requests a second each. With more, it gets slow, and the role fleet adds machines. Ctrl-C stops ' +
    'and deletes everything. Exit code 1 means that a request failed.',
  examples: ['hivemind lab web', 'hivemind lab web --for 60s -o json', 'hivemind lab web --requests 400'],
  operands: [],
  options: {
    requests: {
      kind: 'count',
      value: 'N',
      default: '120',
      minimum: 1,
      about: 'Requests a second at the top of a wave.'
    },
    voters: { kind: 'count', value: 'N', default: '3', minimum: 1, about: 'Number of voters, each with nginx.' },
    for: {
      kind: 'duration', value: 'TIME', minimum: 10_000,
      about: 'Show one wave of that length, then the figures. Without it, a wave takes 2 minutes, and another follows.'
    },
    dir: { kind: 'text', value: 'DIR', about: 'Directory for the data. The default is ~/.hivemind/lab-web.' }
  },
  async run ({ options: { requests: most, voters, for: endMs, dir } }, context) {
    if (most > REQUESTS_MAX) throw usageError(`--requests must be 1 to ${REQUESTS_MAX}; found ${most}`)
    if (voters > LIMITS.votersMax) throw usageError(`--voters must be 1 to ${LIMITS.votersMax}; found ${voters}`)
    requirePrograms(PROGRAMS)
    const plan = { most, waveMs: endMs ?? WAVE_MS }
    return await inDemoDirectory(context, 'web', dir, async directory =>
      await showWeb(context, await startWebCluster(context, directory, voters, plan), plan, endMs ?? Infinity))
  }
})

async function showWeb (
  context: Context, { dataDir, urls }: WebCluster, plan: LoadPlan, endMs: number
): Promise<ExitCode> {
  const clients = new HttpClients(urls, HOST)
  let movedMs = 0
  let due = 0
  return await runDemo(context, dataDir, endMs, {
    kind: 'WebDemo', load: 'OPEN REQUESTS', wanted: 1,
    isReady: async () => await Promise.all(urls.map(async url => await clients.ask(url))).then(() => true, () => false),
    move (ms) {
      due += requestsAt(plan, ms) * (ms - movedMs) / 1_000
      movedMs = ms
      while (clients.sent < Math.floor(due)) clients.send()
    },
    clientsText: style => requestsText(clients, requestsAt(plan, movedMs), style),
    async settle () {
      const untilMs = performance.now() + ANSWER_MS
      while (clients.open > 0 && performance.now() < untilMs) await pause(POLL_MS, new AbortController().signal)
    },
    finish: async (figures, client) =>
      showFigures(context, { ...figures, decisions: await replayDecisions(client) }, clients),
    stop: async () => clients.stop()
  })
}

function requestsText ({ figures, open }: HttpClients, perSecond: number, style: Style): string {
  const { recentMs, p99Ms, failed } = figures
  const bad = paint(style, failed > 0 ? 'red' : 'green', `${failed} failed`)
  return `${Math.round(perSecond)} requests a second, ${open} open, ${bad}; median ${formatDuration(recentMs)}, ` +
    `p99 of all ${formatDuration(p99Ms)}`
}

interface WebFigures extends DemoFigures { readonly decisions: Awaited<ReturnType<typeof replayDecisions>> }

function showFigures (
  context: Context, { seconds, machines, decisions, why }: WebFigures, { figures }: HttpClients
): ExitCode {
  const { recentMs: _recent, ...requests } = figures
  const { sent, failed, medianMs, p99Ms, longestMs, problems } = requests
  const times = `median ${formatDuration(medianMs)}, p99 ${formatDuration(p99Ms)}, longest ${formatDuration(longestMs)}`
  context.output.show({
    kind: 'WebDemo', item: { seconds, requests, machines, decisions, why },
    text: style => [
      ...lastExplained(why, style),
      '', `requests: ${sent}, ${paint(style, failed > 0 ? 'red' : 'green', `${failed} failed`)}; ${times}`,
      `machines: ${machines.created} created, ${machines.deleted} deleted, at most ${machines.most} at a time`,
      `decisions: ${decisions.recorded} in the log, ${decisions.replayedSame} are the same when they are made again`,
      ...problems
    ].join('\n')
  })
  return failed === 0 && requests.answered === sent ? EXIT.ok : EXIT.failure
}
