/** The parts of `bench -- workload` that use the network: Redis on one node and between two, and a route. */
import { symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run } from '@hivemind/system'
import { NGINX } from '../../../packages/roles/nginx/src/files.ts'
import { get } from '../../../test/rig/clients/steady-clients.ts'
import { runSystem, until } from '../../../test/rig/index.ts'
import {
  DOCKER_HOST,
  figureIn,
  IDLE,
  NODE,
  onBothSides,
  type Row,
  SECOND_NODE,
  type Side,
  type Testbed
} from './testbed.ts'

const REDIS = { image: 'redis', command: ['redis-server', '--save', ''] } as const
const REDIS_CLIENT = { image: 'redis', ...IDLE, environment: { SERVER: 'redis' } } as const
const SITE = 'bench.test'

/** Runs a line of the shell where `$SERVER` names a Redis. */
type RedisShell = (side: Side, line: string) => Promise<string>

async function compareRedis(testbed: Testbed, shell: RedisShell, valueBytes: number) {
  await onBothSides(async side => await until('Redis', async () => await shell(side, 'redis-cli -h $SERVER ping')))
  // redis-benchmark takes a count and no duration, so each round goes by the rate of the last one.
  const rates = { baseline: 2_000, hivemind: 2_000 }
  return await testbed.compare(async (side, seconds) => {
    const line = `redis-benchmark -h $SERVER --csv -t set -d ${valueBytes} -n ${Math.ceil(rates[side] * seconds)}`
    rates[side] = figureIn(await shell(side, line), /^"SET","([\d.]+)"/m)
    return rates[side]
  })
}

export async function* measureRedis(testbed: Testbed): AsyncGenerator<Row> {
  await using application = await testbed.deploy('redis', { services: { redis: REDIS, client: REDIS_CLIENT } })
  const figures = await compareRedis(testbed, async (side, line) => await application.exec(side, 'client', line), 100)
  yield { work: 'Redis between two services, requests a second', ratioMin: 0.9, ...figures }
}

export async function* measureLink(testbed: Testbed): AsyncGenerator<Row> {
  const { site } = testbed
  const { network } = site
  await site.join(SECOND_NODE, NODE)
  for (const node of [NODE, SECOND_NODE]) await site.run('node tag', node, `host=${node}`)
  const on = (node: string): object => ({ placement: { constraints: [`node.labels.host == ${node}`] } })
  const services = { redis: { ...REDIS, deploy: on(SECOND_NODE) }, client: { ...REDIS_CLIENT, deploy: on(NODE) } }
  await using application = await testbed.deploy('link', { services }, ['hivemind'])

  const server = join(testbed.folder('link'), 'redis-server')
  symlinkSync('/usr/bin/redis-check-rdb', server) // One program does both, and goes by its name.
  testbed.startServer(SECOND_NODE, server, '--save', '', '--protected-mode', 'no')
  const shell: RedisShell = async (side, line) =>
    side === 'hivemind'
      ? await application.exec(side, 'client', line)
      : (await run('env', [`SERVER=${network.ip(SECOND_NODE)}`, ...network.prefix(NODE), 'sh', '-c', line])).stdout

  const isInKernel = runSystem(...network.prefix(NODE), 'ip', 'link', 'show', 'type', 'wireguard').trim() !== ''
  const tunnel = isInKernel ? "the kernel's WireGuard" : 'wireguard-go'
  for (const bytes of [100, 16_000]) {
    const work = `Redis between two nodes with ${tunnel}, requests of ${bytes} bytes a second`
    yield { work, beside: 'the bare link', ...(await compareRedis(testbed, shell, bytes)) }
  }
}

/** On Docker's host, where it reaches the container without a published port. */
async function startPlainProxy(testbed: Testbed, container: string): Promise<void> {
  const format = '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}'
  const address = (await testbed.docker.command('inspect', '--format', format, container)).trim()
  const folder = testbed.folder('proxy')
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(name => `${name}_temp_path ${name};`)
  writeFileSync(
    join(folder, 'nginx.conf'),
    `pid nginx.pid; daemon off; worker_processes auto; events {}
    http {
      ${temporary.join(' ')}
      access_log access.log combined buffer=64k flush=1s;
      upstream pool { server ${address}; keepalive 256; }
      server { location / { proxy_pass http://pool; proxy_http_version 1.1; proxy_set_header Connection ""; } }
    }`
  )
  testbed.startServer(DOCKER_HOST, NGINX, '-p', folder, '-c', 'nginx.conf', '-e', 'stderr')
}

export async function* measureRoute(testbed: Testbed): AsyncGenerator<Row> {
  const serve =
    'echo "server { access_log off; return 200 ok; }" > /etc/nginx/conf.d/ok.conf; exec nginx -g "daemon off;"'
  const web = { image: 'nginx', command: ['sh', '-c', serve], 'x-hivemind': { route: SITE, port: 80 } } as const
  await using _application = await testbed.deploy('route', { services: { web } })
  await startPlainProxy(testbed, 'route-web-1')
  const addressOf = (side: Side): string => testbed.site.network.ip(side === 'baseline' ? DOCKER_HOST : NODE)
  await onBothSides(
    async side =>
      await until('the site', async () => (await get({ host: addressOf(side), headers: { host: SITE } })) === '200 ok')
  )
  const figures = await testbed.compare(async (side, seconds) => {
    const { stdout } = await run('wrk', ['-t1', '-c32', `-d${seconds}`, `-HHost: ${SITE}`, `http://${addressOf(side)}`])
    if (/Non-2xx|Socket errors/.test(stdout)) throw new Error(`requests have failed:\n${stdout}`)
    return figureIn(stdout, /^Requests\/sec: +(\S+)/m)
  })
  yield { work: 'requests through a route, a second', beside: 'plain nginx and Docker', ...figures }
}
