/**
 * Goal: the balancer follows its packages without losing a request, and the balancer and the name server repair or
 * report what happens to them on their host. Method: one real agent, in namespaces with an overlay on `/usr` and a
 * firewall of their own.
 *
 * Roles: certificates, dns, nginx.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync
} from 'node:fs'
import { Agent, createServer, get, type IncomingMessage, type ServerResponse } from 'node:http'
import { get as getSecurely } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { FILES, MODULES, NGINX } from '../../packages/roles/nginx/src/files.ts'
import { isAccepting } from '../../packages/roles/nginx/src/nginx/workers.ts'
import { skip as lacksNginx } from '../../packages/roles/nginx/test/nginx.ts'
import { childrenOf, isStopped, mappingsOf, replacedFilesOf, runSync } from '../../packages/sdk/system/src/index.ts'
import { Site, until } from '../rig/index.ts'
import { endPrograms, stopBalancers } from '../rig/steps/balancers.ts'

const UNSHARE = ['--mount', '--propagation', 'slave', '--net']
const skip = lacksNginx || (spawnSync('unshare', [...UNSHARE, 'nft', 'list', 'ruleset']).status !== 0 && 'needs root')
if (skip === false && !process.argv.includes('--unshared')) {
  const self = [process.execPath, ...process.execArgv, import.meta.filename, '--unshared']
  process.execve?.('/usr/bin/unshare', ['unshare', ...UNSHARE, ...self], process.env)
}

const site = new Site()
const home = (file = ''): string => join(site.a.dataDir, 'roles/nginx', file)
const master = (): number => Number(readFileSync(home(FILES.pid), 'utf8'))
const serving = (): readonly number[] => [master(), ...childrenOf(master()).filter(isAccepting)]
const eventually = async (what: string, holds: () => boolean | Promise<boolean>): Promise<void> =>
  void (await until(what, async () => await holds(), 90_000))

async function problems(): Promise<readonly string[]> {
  const { stdout } = await site.a.try('problems -o json')
  return (JSON.parse(stdout) as { items: Array<Record<string, string>> }).items
    .filter(({ object }) => object?.startsWith('role/'))
    .map(({ severity, type, object, cause }) => `${severity} ${type} ${object}: ${cause}`)
    .sort()
}

function isolate(): void {
  const layers = mkdtempSync(join(tmpdir(), 'hm-usr-'))
  runSync('mount', ['-t', 'tmpfs', 'tmpfs', layers])
  for (const name of ['upper', 'work']) mkdirSync(join(layers, name))
  const options = `lowerdir=/usr,upperdir=${layers}/upper,workdir=${layers}/work`
  runSync('mount', ['-t', 'overlay', 'overlay', '-o', options, '/usr'])
  runSync('ip', ['link', 'set', 'lo', 'up'])
}

/** Replace a file as dpkg does. */
function install(path: string, content: Buffer | string = readFileSync(path)): void {
  writeFileSync(`${path}.dpkg-new`, content, { mode: 0o755 })
  renameSync(`${path}.dpkg-new`, path)
}

async function ask(url: string, options: object = {}): Promise<string> {
  const send = url.startsWith('https:') ? getSecurely : get
  const request = send(url, { agent: false, headers: { host: 'shop.test' }, ...options })
  const [answer] = (await once(request, 'response')) as [IncomingMessage]
  return `${answer.statusCode} ${await text(answer)}`
}

/** @returns a function that ends the load, and returns the distinct results */
function startLoad(): () => Promise<readonly string[]> {
  const ca = readFileSync(site.path('shop.pem'))
  const results = new Set<string>()
  let isOver = false
  const clients = (
    [
      ['http://127.0.0.1', {}],
      ['http://127.0.0.1', { agent: new Agent({ keepAlive: true }) }],
      ['https://127.0.0.1', { ca }],
      ['http://127.0.0.1:5000', {}]
    ] as const
  ).map(async ([url, options]) => {
    for (; !isOver; await delay(5)) results.add(await ask(url, options).catch(error => `${url}: ${error}`))
  })
  return async () => {
    isOver = true
    await Promise.all(clients)
    return [...results]
  }
}

const waiting: ServerResponse[] = []
const shop = createServer(({ url }, answer) => (url === '/wait' ? waiting.push(answer) : answer.end('shop')))

t.test('a node serves a site and its names', { skip, bail: true }, async () => {
  isolate()
  await once(shop.listen(0, '127.0.0.1'), 'listening')
  const target = `127.0.0.1:${(shop.address() as AddressInfo).port}`
  const pem = site.path('shop.pem')
  runSync('openssl', [
    'req',
    '-x509',
    '-newkey',
    'ec',
    '-pkeyopt',
    'ec_paramgen_curve:prime256v1',
    '-nodes',
    '-days',
    '90',
    '-subj',
    '/CN=shop.test',
    '-addext',
    'subjectAltName=DNS:shop.test',
    '-keyout',
    pem,
    '-out',
    pem
  ])
  await site.init()
  await site.a.run('role enable certificates')
  await site.a.run('role enable dns --set listen=127.0.0.1:53')
  await site.a.run(`role enable nginx --config {"grpcPort":81,"tcpPermitted":["tcp://${target}"]}`)
  await site.a.run(`certificate import ${pem}`)
  await site.a.run(`route add shop.test --to http://${target} --https on`)
  await site.a.run(`route add tcp:5000 --to tcp://${target}`)
})

t.teardown(async () => {
  shop.close().closeAllConnections()
  endPrograms(site)
  await stopBalancers(site)
})

t.test('a broken package leaves the old nginx serving, and the repaired one takes over', { skip }, async t => {
  const pid = master()
  const endLoad = startLoad()
  // `nginx -t` does not load this library.
  const [json = ''] = /\/\S+cjson\S+/.exec(mappingsOf(pid)) ?? []
  const [ssl = ''] = /\/\S+libssl\S+/.exec(mappingsOf(pid)) ?? []
  const good = readFileSync(json)
  install(json, 'broken')
  await eventually('the problem', async () => (await problems()).length > 0)
  t.match((await problems()).join('\n'), /^warning nginx-outdated role\/nginx: .*cjson.* was replaced.*cjson.*$/)

  const slow = ask('http://127.0.0.1/wait')
  // Without these files, only the copy of the shared memory can serve the first requests.
  for (const file of [FILES.instances, FILES.certificates]) rmSync(home(file))
  for (const path of [NGINX, ssl, realpathSync(`${MODULES}/ngx_http_lua_module.so`)]) install(path)
  install(json, good)
  await eventually('the new program', () => serving().flatMap(replacedFilesOf).length === 0)
  waiting.pop()?.end('late')
  t.equal(await slow, '200 late')
  t.strictSame(await endLoad(), ['200 shop'])
  t.equal(master(), pid)
})

t.test('the next process of the role completes the change of a killed one', { skip }, async t => {
  const pid = master()
  const endLoad = startLoad()
  const role = childrenOf(site.a.pid).find(one => one !== pid && readlinkSync(`/proc/${one}/cwd`) === home())
  install(NGINX)
  // `until` looks too rarely to find the moment between the old program and the new workers.
  for (let looks = 0; looks < 30_000 && replacedFilesOf(pid).length > 0; looks++) await delay(2)
  process.kill(Number(role), 'SIGKILL')
  await eventually('the end of the old workers', () => serving().flatMap(replacedFilesOf).length === 0)
  t.strictSame(await endLoad(), ['200 shop'])
})

t.test('stopped processes continue, and a deleted socket comes back', { skip }, async t => {
  const pid = master()
  process.kill(-pid, 'SIGSTOP')
  rmSync(home(FILES.control))
  t.equal(await ask('http://127.0.0.1'), '200 shop')
  await eventually('the socket', () => existsSync(home(FILES.control)))
  t.equal(isStopped(pid), false)
})

t.test('the probes are in no log and no count', { skip }, async t => {
  const lines = readFileSync(home(FILES.accessLog), 'utf8').split('\n').slice(0, -1)
  t.strictSame(
    lines.filter(line => !/"(GET|TCP) /.test(line)),
    []
  )
  t.match(
    await ask('http://agent/metrics', { socketPath: join(site.a.dataDir, 'agent.sock') }),
    /^\w*dns_queries_total\S* 0$/m
  )
})

t.test('a deleted directory comes back, and ports that a firewall drops are named', { skip }, async t => {
  const pid = master()
  const { ino } = statSync(home())
  // `rmSync` stops without an error if the role deletes one of the files first.
  while (statSync(home(), { throwIfNoEntry: false })?.ino === ino) rmSync(home(), { recursive: true, maxRetries: 3 })
  const rules = 'type filter hook input priority 0; tcp dport 443 drop; udp dport 53 drop;'
  runSync('nft', [`table inet test { chain input { ${rules} }; }`])
  await eventually('a new nginx', async () => master() !== pid && (await ask('http://127.0.0.1')) === '200 shop')
  const named = async () => (await problems()).filter(line => line.includes('firewall'))
  await eventually('both problems', async () => (await named()).length === 2)
  const [dns, nginx] = await named()
  t.match(dns, /^critical not-answering role\/dns: .* UDP port 53:/)
  t.match(nginx, /^critical not-answering role\/nginx: .* port 443 \(timeout\)/)
  runSync('nft', ['delete table inet test'])
  await eventually('no problem', async () => (await problems()).length === 0)
})
