/**
 * Verdicts of shadows on releases of a Django shop and a Sinatra tracker with eight users, and on 20 synthetic ones, 10
 * of them with a difference in 1 % of the answers; and the median time of clients while an isolated clone hangs.
 * Limits: no wrong verdict, a verdict for 90 % of the real releases and all synthetic ones, 10 % from a healthy clone,
 * no write twice at the old release.
 *
 * The first verdict counts. The real releases are isolated clones and need `--answers 500`; the synthetic ones need the
 * default. For the times, rounds without a shadow, with a healthy clone and with a hanging one take turns; a tenth of
 * the requests write. Needs the Debian packages of the long suite. `--only TEXT` tries just the real releases with
 * that text in their titles, such as `faulty/shop`, or `/` for all; `--only synthetic` runs just the rest.
 * `--rounds 4`, `--seconds 4`, `--json`.
 */
import { once } from 'node:events'
import { Agent, request } from 'node:http'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { Worker } from 'node:worker_threads'
import { medianOf } from '../../packages/roles/nginx/src/instances/test-request.ts'
import { instanceAt } from '../../packages/roles/nginx/src/routes/instance.ts'
import type { Route } from '../../packages/roles/nginx/src/routes/route.ts'
import { route } from '../../packages/roles/nginx/test/nginx.ts'
import { ShadowRig } from '../../packages/roles/nginx/test/shadow-rig.ts'
import { isWithinLimits, type Judged, judgeApplications, summaryOf } from './load/shadow-applications.ts'
import type { ClientRound } from './load/shadow-clients.ts'
import { RELEASES, type Release, shop } from './load/shadow-releases.ts'

const CHANGE_PERCENT_MAX = 10
/** Requests between two looks at the report, and after which a release without a verdict counts as wrong. */
const BATCH = 250
const REQUESTS_MAX = 12_000
const CLIENTS = 5
const ITEMS = 5_000

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    answers: { type: 'string', default: '500' },
    rounds: { type: 'string', default: '4' },
    seconds: { type: 'string', default: '4' },
    json: { type: 'boolean', default: false }
  }
})

const rig = new ShadowRig()
const socketPath = join(rig.nginx.directory, 'web.sock')
const agent = new Agent({ keepAlive: true })
const routeOf = (name: string): Route => route(name, '/', `service:${name}`)

async function sendBatch(host: string): Promise<void> {
  await Promise.all(
    Array.from({ length: CLIENTS }, async () => {
      for (let sent = 0; sent < BATCH / CLIENTS; sent++) {
        const path = `/items/${Math.floor(Math.random() * ITEMS)}`
        const [answer] = await once(request({ socketPath, agent, path, headers: { host } }).end(), 'response')
        await once(answer.resume(), 'end')
      }
    })
  )
}

async function judge({ name, isPlanted, both, candidate }: Release, shadowed: Route) {
  await rig.setOld(shadowed, [await rig.nginx.serve('old', shop([both]))])
  await rig.shadow(shadowed, [await rig.nginx.serve('new', shop([both, candidate]))], { perSecond: 1_000 })
  let report = rig.report(shadowed)
  for (let sent = 0; report.verdict === 'too little traffic' && sent < REQUESTS_MAX; sent += BATCH) {
    const before = report.compared
    const endMs = performance.now() + 1_000
    await sendBatch(shadowed.host)
    report = await rig.until(
      shadowed,
      ({ compared, checking }) => compared + checking >= before + 0.9 * BATCH || performance.now() > endMs
    )
  }
  rig.remove(shadowed)
  const { verdict, compared, reason } = report
  return { name, verdict, compared, reason, isRight: verdict === (isPlanted ? 'different' : 'same') }
}

async function timeClients(shadowed: Route) {
  const workerData = { socketPath, host: shadowed.host }
  const clients = new Worker(new URL('./load/shadow-clients.ts', import.meta.url), { workerData })
  const [port] = (await once(clients, 'message')) as [number]
  await rig.setOld(shadowed, [instanceAt('127.0.0.1', port, 'old')])
  const clones = {
    none: null,
    healthy: await rig.nginx.serve('new', shop([])),
    hanging: await rig.nginx.serve('new', () => {})
  }
  const rounds: Array<ClientRound & { readonly clone: string }> = []
  for (let round = 0; round < Number(values.rounds); round++)
    for (const [clone, instance] of Object.entries(clones)) {
      if (instance !== null) await rig.shadow(shadowed, [instance], { isolated: true })
      clients.postMessage(Number(values.seconds))
      rounds.push({ ...((await once(clients, 'message'))[0] as ClientRound), clone })
      rig.remove(shadowed)
    }
  await clients.terminate()
  const [none = 0, healthy = 0, hanging = 0] = Object.keys(clones).map(
    clone => medianOf(rounds.filter(one => one.clone === clone).flatMap(({ times }) => times)) ?? 0
  )
  const sum = (field: 'writes' | 'received'): number => rounds.reduce((all, one) => all + one[field], 0)
  return {
    none,
    healthy,
    hanging,
    percent: 100 * (hanging / healthy - 1),
    writes: sum('writes'),
    received: sum('received')
  }
}

const print = (line: string): void => {
  if (!values.json) console.log(line)
}

async function measureApplications(): Promise<readonly Judged[]> {
  const all: Judged[] = []
  print('| release | verdict | result | reason |\n|---|---|---|---|')
  for await (const one of judgeApplications(values.only, Number(values.answers))) {
    print(`| ${one.title} | ${one.report.verdict} | ${one.result} | ${one.report.reason} |`)
    all.push(one)
  }
  print(`\n${summaryOf(all)}\n`)
  if (!isWithinLimits(all)) process.exitCode = 1
  return all
}

async function measureSynthetic(): Promise<object> {
  const timed = routeOf('timed')
  const cases = RELEASES.map((release, at) => [release, routeOf(`release-${at}`)] as const)
  await rig.start([timed, ...cases.map(([, shadowed]) => shadowed)])
  const verdicts = []
  for (const [release, shadowed] of cases) verdicts.push(await judge(release, shadowed))
  const clients = await timeClients(timed)
  const right = verdicts.filter(({ isRight }) => isRight).length
  const { none, healthy, hanging, percent, writes, received } = clients
  if (right < verdicts.length || Math.abs(percent) >= CHANGE_PERCENT_MAX || writes !== received) process.exitCode = 1
  print('| release | verdict | right | reason |\n|---|---|---|---|')
  for (const { name, verdict, isRight, reason } of verdicts)
    print(`| ${name} | ${verdict} | ${isRight ? 'yes' : 'NO'} | ${reason} |`)
  print(`\n${right} of ${verdicts.length} releases were judged rightly`)
  print(
    `median of clients: ${none.toFixed(2)} ms without a shadow, ${healthy.toFixed(2)} ms with a healthy clone, ` +
      `${hanging.toFixed(2)} ms with a hanging one (${percent.toFixed(1)} %, limit ${CHANGE_PERCENT_MAX} %)`
  )
  print(`the old release got ${received} writes for the ${writes} that clients sent`)
  return { verdicts, clients }
}

try {
  const applications = values.only === 'synthetic' ? [] : await measureApplications()
  const synthetic = ['', 'synthetic'].includes(values.only) ? await measureSynthetic() : {}
  if (values.json) console.log(JSON.stringify({ applications, ...synthetic }))
} finally {
  agent.destroy()
  await rig.stop()
}
