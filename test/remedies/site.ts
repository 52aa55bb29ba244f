/**
 * The cluster on which remedies are tried: the voter `a` has all shipped roles, `b` is a second hypervisor with the
 * data, and `c` is spare. Call `enterOwnNetwork` first. Commands run in this process, in the site's directory.
 */
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { Test } from 'tap'
import { type Ran, ran } from '../../packages/node/cli/test/running.ts'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { FakeAccount } from '../../packages/sdk/clouds/test/fake-account.ts'
import { FakeProvider, TOKEN } from '../../packages/sdk/clouds/test/fake-provider.ts'
import { runSystem, type Site, until } from '../rig/index.ts'
import { appSite } from '../rig/steps/applications.ts'

/** At this port of 127.0.0.1, a server answers every request. */
export const SERVER_PORT = 9_001
export const CONTAINER = '--driver container --image box --memory 32M'

/** JSON is one word, and so is a text in quotes. */
const WORD = /'[^']*'(?!\S)|\{.*\}|\S+/g

const SERVICE = 'image: box, mem_limit: 32M, storage_opt: { size: 64M }, stop_grace_period: 1s'
const onNode = (name: string): string => `deploy: { placement: { constraints: [node.labels.${name} == yes] } }`

const roleText = (name: string, version: string, fields: string): string => `import { defineRole } from '@hivemind/role'
  import { z } from 'zod'
  export const role = defineRole({
    name: '${name}', version: '${version}', holders: 'every', config: z.object({}), select: () => 0, ${fields}
  })`

const FILES = {
  'compose.yaml': `name: shop
services:
  db: { ${SERVICE}, ${onNode('data')}, volumes: ["data:/data"] }
  queue: { ${SERVICE}, ${onNode('data')}, volumes: ["jobs:/jobs"], x-hivemind: { route: queue.test, port: 8000 } }
  web: { ${SERVICE}, ${onNode('web')}, x-hivemind: { route: shop.test, port: 8000 } }
  report: { ${SERVICE}, ${onNode('web')}, command: [/bin/busybox, "false"], x-hivemind: { schedule: "0 0 29 2 *" } }
volumes:
  data: { x-hivemind: { size: 64M, backup: daily } }
  jobs: { x-hivemind: { size: 64M, backup: none } }
`,
  'blog.yaml': `name: blog\nservices:\n  web: { ${SERVICE}, ${onNode('web')} }\n`,
  'bad-blog.yaml': `name: blog\nservices:\n  web: { ${SERVICE}, ${onNode('web')}, command: [/bin/busybox, "false"] }\n`,
  'leaky.yaml': `name: leaky
services:
  web: { ${SERVICE}, ${onNode('web')}, healthcheck: { test: [CMD, /bin/busybox, echo, --password=x1], interval: 1s } }
`,
  'tight.yaml': `name: leaky\nservices:\n  web: { ${SERVICE}, ${onNode('web')} }\n`,
  'stuck.yaml': `name: stuck
services:
  migrate: { ${SERVICE}, ${onNode('web')} }
  web: { ${SERVICE}, ${onNode('web')}, depends_on: { migrate: { condition: service_completed_successfully } } }
`,
  'wiki.ts': roleText('wiki', '1.0.0', "performs: ['wiki/1'], reconcile () {}"),
  'bad-wiki.ts': roleText('wiki', '1.1.0', "performs: ['wiki/1'], reconcile () { process.exit(3) }"),
  'pages.ts': roleText(
    'pages',
    '1.0.0',
    `requires: ['wiki/1'], reconcile () {}, problems () { throw new Error('no') },
    processes: { server: { command: ['/bin/false'], restarts: 0 } }`
  ),
  'hivemind.deb': 'a package',
  'revoked.token': 'revoked',
  'good.token': TOKEN,
  'hook.url': `http://127.0.0.1:${SERVER_PORT}/`
}

function writeFiles(): void {
  for (const [name, text] of Object.entries(FILES)) writeFileSync(name, text)
  writeFileSync(
    'box.tar',
    dockerArchive({ Cmd: ['/bin/busybox', 'httpd', '-f', '-p', '8000', '-h', '/'] }, [
      [
        { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
        { type: 'file', name: 'index.html', text: 'up' }
      ]
    ])
  )
  runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', 'ssh.key')
  for (const [name, days] of [
    ['own', 1],
    ['own', 90],
    ['odd', 90]
  ]) {
    const request =
      `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout - -days ${days} ` +
      `-subj /CN=${name}.test -addext subjectAltName=DNS:${name}.test`
    writeFileSync(`${name}-${days}.pem`, runSystem('openssl', ...request.split(' ')))
  }
}

/** Type a command, and confirm it if it asks. `$PWD` is expanded, and so is `$a` to the address of that node. */
export async function typeLine(site: Site, line: string, on = 'a', input = '/dev/null'): Promise<Ran> {
  const { network } = site
  const expanded = line.replaceAll('$PWD', site.directory).replaceAll(/'\$a'|\$a/g, network.address('a'))
  const words = (expanded.match(WORD) ?? []).map(word => word.replace(/^'([^']*)'$/, '$1'))
  const env = { PATH: process.env['PATH'] ?? '', HOME: site.directory, HIVEMIND_DATA_DIR: site.node(on).dataDir }
  const result = await ran([...words, '--timeout', '2m'], { env, stdin: readFileSync(input, 'utf8') })
  const [key] = /hmr_[\w-]+/.exec(result.out + result.err) ?? []
  if (key !== undefined) writeFileSync('recovery.key', key)
  const asks = result.err.includes('HIVE_CLI_UNCONFIRMED') && !words.includes('--yes')
  return asks ? await typeLine(site, `${line} --yes`, on, input) : result
}

/** @returns the output of the last one. @throws when one fails */
export async function runLines(site: Site, ...lines: readonly string[]): Promise<string> {
  let output = ''
  for (const line of lines) {
    const { exit, out, err } = await typeLine(site, line)
    if (exit !== 0) throw new Error(`${line}: exit ${exit}\n${out}${err}`)
    output = out
  }
  return output
}

export async function startRemedySite(t: Test): Promise<Site> {
  const site = appSite({ t, own: 'a' })
  const servers = new AsyncDisposableStack()
  t.teardown(async () => {
    process.chdir(import.meta.dirname)
    await servers.disposeAsync()
  })
  process.chdir(site.directory)
  writeFiles()
  const server = createServer((_, answer) => answer.setHeader('connection', 'close').end())
  await once(servers.use(server).listen(SERVER_PORT, '127.0.0.1'), 'listening')
  await site.init('a')
  writeFileSync('recovery.key', site.recoveryKey)
  for (const name of ['b', 'c']) await site.join(name, 'a')
  await runLines(site, 'secret set hetzner-token --file revoked.token --roles fleet,floating-ip')
  await enableRoles(site, servers)
  await runLines(
    site,
    'node tag a web=yes',
    'node tag b data=yes',
    'image import box box.tar',
    'apply --yes',
    'node tag a data=yes',
    'network add lan 10.99.0.0/24',
    `vm define box ${CONTAINER} --network lan --hint a`,
    'volume define ledger --size 64M --standby 1h',
    `vm define bank ${CONTAINER} --volume ledger:/data --hint b`,
    'vm start box bank',
    'package add hivemind.deb',
    'route add site.test --to service:site --https off',
    'pool add px --provider hetzner --region ams3 --size small --image debian-12 --minimum 1 --maximum 1'
  )
  await until('the standby', async () => /a, \d+ (s|min) old/.test(await runLines(site, 'volume list')))
  return site
}

async function enableRoles(site: Site, servers: AsyncDisposableStack): Promise<void> {
  const provider = servers.use(await new FakeProvider('hetzner').listen())
  const account = servers.use(await new FakeAccount('hetzner').listen())
  const settings = {
    host: {},
    nginx: {},
    certificates: { directory: 'https://127.0.0.1:9/directory' },
    dns: { listen: '127.0.0.1:5353', workers: 0 },
    'ssh-proxy': { targets: [`127.0.0.1:${SERVER_PORT}`] },
    'package-server': {},
    'hivemind-notifier': {},
    'hivemind-deployer': {},
    'hivemind-backup': {},
    fleet: { providers: { hetzner: { url: provider.url } } },
    'floating-ip': { providers: { hetzner: { url: account.url } } }
  }
  await runLines(site, 'role enable hypervisor --on a,b --set reservedMiB=0')
  for (const [role, config] of Object.entries(settings))
    await runLines(site, `role enable ${role} --on a --config ${JSON.stringify(config)}`)
  await runLines(site, 'role enable $PWD/wiki.ts --on b', 'role enable $PWD/pages.ts --on a')
}
