/**
 * CPU time of the role `nginx` for a request, compared with plain nginx with `least_conn` and a buffered access log.
 * Limit: 1.5 times.
 *
 * `wrk` sends requests on 32 connections to each in turn, and three instances answer at once. Needs Debian's nginx with
 * its Lua module, and `wrk`. `--rounds 9`, `--seconds 2`, `--json`.
 *
 * Requests use HTTP, without certificates. Single rounds vary widely, so the median of the pairs counts.
 */
import { execFile, spawn } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs, promisify } from 'node:util'
import { NGINX } from '../../packages/roles/nginx/src/files.ts'
import { instanceAt } from '../../packages/roles/nginx/src/routes/instance.ts'
import { Nginx, route } from '../../packages/roles/nginx/test/nginx.ts'
import { freePort, isServed } from '../../test/rig/ports.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { requireProgram } from '../measure/processes.ts'

const RATIO_MAX = 1.5
const HOST = 'bench.test'
const HEADERS: Readonly<Record<string, readonly string[]>> = {
  'only Host': [],
  'those of a browser': [
    'User-Agent: Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0',
    'Accept: text/html,*/*;q=0.8',
    'Accept-Language: en-US,en;q=0.5',
    'Accept-Encoding: gzip, deflate, br',
    `Referer: http://${HOST}/`,
    `Cookie: session=${'s'.repeat(64)}`,
    'Sec-Fetch-Dest: document',
    'Sec-Fetch-Mode: navigate',
    'Sec-Fetch-Site: none'
  ]
}

const { values } = parseArgs({
  options: {
    rounds: { type: 'string', default: '9' },
    seconds: { type: 'string', default: '2' },
    json: { type: 'boolean', default: false }
  }
})

interface Proxy {
  readonly port: number
  readonly workers: () => readonly number[]
}

const stops: Array<() => unknown> = []

/** An nginx without modules. @param port - one that it listens on */
async function startPlain(directory: string, workers: string, http: string, port: number): Promise<Proxy> {
  mkdirSync(directory)
  const config = `pid nginx.pid; daemon off; worker_processes ${workers}; events { worker_connections 8192; }`
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(name => `${name}_temp_path ${name};`)
  writeFileSync(join(directory, 'nginx.conf'), `${config} http { ${temporary.join(' ')} ${http} }`)
  const child = spawn(NGINX, ['-p', directory, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' })
  stops.push(() => child.kill('SIGTERM'))
  while (!(await isServed(`127.0.0.1:${port}`))) {
    if (child.exitCode !== null) throw new Error('plain nginx has ended')
    await delay(20)
  }
  const children = `/proc/${child.pid}/task/${child.pid}/children`
  return { port, workers: () => readFileSync(children, 'utf8').trim().split(' ').map(Number) }
}

async function startProxies(): Promise<readonly [ours: Proxy, plain: Proxy]> {
  const first = await freePort(5)
  const port = first
  const plainPort = first + 1
  const instances = [first + 2, first + 3, first + 4]
  const nginx = new Nginx({ listen: [`127.0.0.1:${port}`] })
  stops.push(async () => await nginx.stop())
  await nginx.start([route(HOST, '/', 'service:bench')])
  await nginx.putInstances({ 'service:bench': instances.map(one => instanceAt('127.0.0.1', one, String(one))) })
  const each = (directive: string): string => instances.map(one => `${directive} 127.0.0.1:${one};`).join(' ')
  await startPlain(
    join(nginx.directory, 'instances'),
    '1',
    `access_log off; server { ${each('listen')} return 200 ok; }`,
    first + 2
  )
  const plain = await startPlain(
    join(nginx.directory, 'plain'),
    'auto',
    `
    access_log access.log combined buffer=64k flush=1s;
    upstream pool { zone pool 1m; least_conn; ${each('server')} keepalive 256; }
    server {
      listen 127.0.0.1:${plainPort};
      location / { proxy_pass http://pool; proxy_http_version 1.1; proxy_set_header Connection ""; }
    }`,
    plainPort
  )
  return [{ port, workers: () => nginx.workers }, plain]
}

/** In user and kernel mode (sched-stats of the kernel). */
const cpuMicroseconds = (pids: readonly number[]): number =>
  pids.reduce((sum, pid) => sum + Number.parseInt(readFileSync(`/proc/${pid}/schedstat`, 'utf8'), 10) / 1_000, 0)

/** @returns microseconds for a request */
async function measure({ port, workers }: Proxy, headers: readonly string[]): Promise<number> {
  const before = cpuMicroseconds(workers())
  const options = [`Host: ${HOST}`, ...headers].flatMap(header => ['-H', header])
  const { stdout } = await promisify(execFile)('wrk', [
    '-t',
    '1',
    '-c',
    '32',
    '-d',
    `${values.seconds}s`,
    ...options,
    `http://127.0.0.1:${port}/`
  ])
  if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`requests have failed:\n${stdout}`)
  return (cpuMicroseconds(workers()) - before) / Number(/(\d+) requests in/.exec(stdout)?.[1])
}

const median = (numbers: readonly number[]): number =>
  numbers.toSorted((one, other) => one - other)[numbers.length >> 1] ?? Number.NaN

interface Row {
  readonly headers: string
  readonly oursUs: number
  readonly plainUs: number
  readonly ratio: number
}

requireProgram('wrk', 'wrk')
const rows: Row[] = []
try {
  const [ours, plain] = await startProxies()
  for (const [name, headers] of Object.entries(HEADERS)) {
    const pairs: Array<readonly [number, number]> = []
    for (let round = 0; round <= Number(values.rounds); round++)
      pairs.push([await measure(ours, headers), await measure(plain, headers)])
    pairs.shift() // Lua is compiled in the first round.
    const oursUs = median(pairs.map(([one]) => one))
    const plainUs = median(pairs.map(([, other]) => other))
    rows.push({ headers: name, oursUs, plainUs, ratio: median(pairs.map(([one, other]) => one / other)) })
  }
} finally {
  for (const stop of stops.reverse()) await stop()
}
const isMet = rows.every(({ ratio }) => ratio <= RATIO_MAX)
process.exitCode = isMet ? 0 : 1
console.log(
  values.json
    ? JSON.stringify(rows)
    : [
        '| headers | CPU us for a request | plain nginx | ratio |',
        '|---|---|---|---|',
        ...rows.map(
          ({ headers, oursUs, plainUs, ratio }) =>
            `| ${headers} | ${oursUs.toFixed(1)} | ${plainUs.toFixed(1)} | ${ratio.toFixed(2)} |`
        ),
        `limit: ${RATIO_MAX} times plain nginx; ${isMet ? 'met' : 'not met'}`,
        loadAverageText()
      ].join('\n')
)
