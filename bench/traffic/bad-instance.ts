/**
 * Requests that fail through the role `nginx` while one instance of three answers 500, hangs, or refuses connections.
 * Limits: 2 % of GETs, 5 % of POSTs.
 *
 * Each fault and method has a route of its own with the default settings. Good instances take 5 ms, and clients give up
 * after 5 seconds. Needs Debian's nginx with its Lua module. `--seconds 60`, `--rate 20`, `--json`.
 */
import { type RequestListener, request } from 'node:http'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Instance } from '../../packages/roles/nginx/src/routes/instance.ts'
import { Nginx, route } from '../../packages/roles/nginx/test/nginx.ts'

const PERCENT_MAX = { GET: 2, POST: 5 }
const ANSWER_MS = 5
const PATIENCE_MS = 5_000
/** Null for a closed port. */
const FAULTS: Readonly<Record<string, RequestListener | null>> = {
  'answers-500': (_, answer) => answer.writeHead(500).end(),
  hangs: () => {},
  refuses: null
}

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '60' },
    rate: { type: 'string', default: '20' },
    json: { type: 'boolean', default: false }
  }
})

const nginx = new Nginx()

async function startPool(fault: RequestListener | null): Promise<readonly Instance[]> {
  const good: RequestListener = (_, answer) => {
    setTimeout(() => answer.end(), ANSWER_MS)
  }
  const pool = [await nginx.serve('one', good), await nginx.serve('two', good), await nginx.serve('bad', fault ?? good)]
  if (fault === null) nginx.lastServer.close()
  return pool
}

const isAnswered = async (host: string, method: string): Promise<boolean> =>
  await new Promise(resolve => {
    const options = { socketPath: join(nginx.directory, 'web.sock'), method, headers: { host }, agent: false }
    request({ ...options, signal: AbortSignal.timeout(PATIENCE_MS) }, answer =>
      resolve(answer.resume().statusCode === 200)
    )
      .on('error', () => resolve(false))
      .end()
  })

/** Sends requests at a steady rate, whether earlier ones are answered or not. @returns how many have failed */
async function send(host: string, method: string, count: number): Promise<number> {
  const answers: Array<Promise<boolean>> = []
  const startMs = performance.now()
  while (answers.length < count) {
    await delay(Math.max(0, startMs + (answers.length * 1_000) / Number(values.rate) - performance.now()))
    answers.push(isAnswered(host, method))
  }
  return (await Promise.all(answers)).filter(one => !one).length
}

const cases = Object.keys(FAULTS).flatMap(fault =>
  Object.entries(PERCENT_MAX).map(([method, limit]) => ({
    fault,
    method,
    limit,
    host: `${fault}-${method}`.toLowerCase()
  }))
)
try {
  await nginx.start(cases.map(({ host }) => route(host, '/', `service:${host}`)))
  const pools: Record<string, readonly Instance[]> = {}
  for (const { host, fault } of cases) pools[`service:${host}`] = await startPool(FAULTS[fault] ?? null)
  await nginx.putInstances(pools)
  const requests = Number(values.seconds) * Number(values.rate)
  const rows = await Promise.all(
    cases.map(async ({ host, ...rest }) => ({
      ...rest,
      requests,
      percent: (100 * (await send(host, rest.method, requests))) / requests
    }))
  )
  process.exitCode = rows.every(({ percent, limit }) => percent <= limit) ? 0 : 1
  console.log(
    values.json
      ? JSON.stringify(rows)
      : [
          '| one of three | method | requests | failed % | limit % |',
          '|---|---|---|---|---|',
          ...rows.map(
            ({ fault, method, percent, limit }) =>
              `| ${fault} | ${method} | ${requests} | ${percent.toFixed(2)} | ${limit} |`
          )
        ].join('\n')
  )
} finally {
  await nginx.stop()
}
