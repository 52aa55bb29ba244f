/**
 * Goal: a deployer's token deploys from a checkout without `.env`, and changes a key under load without that checkout.
 * No value shows anywhere. Method: one real agent with buildah, runc and nginx, and a client over HTTPS.
 *
 * Roles: certificates, deployer, hypervisor, nginx.
 */
import { copyFileSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { StoredVariable } from '@hivemind/contracts'
import { commandLineOf, processIds } from '@hivemind/system'
import t from 'tap'
import { get, Load } from '../rig/clients/load.ts'
import { type CommandResult, enterOwnNetwork, expectOk, run, until } from '../rig/index.ts'
import { appSite, appStatus, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

/** Every value begins with this, so that one search finds a leak of any. */
const MARK = `sk_${process.pid}_live`
const address = site.network.ip('a')
const checkout = site.path('shop')
const file = join(checkout, 'compose.yaml')
const env = { ...site.commandEnv, HOME: site.path('runner'), HIVEMIND_TOKEN: '' }

mkdirSync(checkout)
mkdirSync(env.HOME)
copyFileSync('/bin/busybox', join(checkout, 'busybox'))
writeFileSync(join(checkout, 'Dockerfile'), 'FROM scratch\nCOPY busybox /bin/sh\nCOPY page /cgi-bin/index.cgi\n')
writeFileSync(
  join(checkout, 'page'),
  '#!/bin/sh\nsleep 0.05\nprintf "Content-Type: text/plain\\r\\n\\r\\n%s" "$KEY"\n',
  { mode: 0o755 }
)
writeFileSync(
  file,
  `x-base: &base { build: ., stop_grace_period: 1s, mem_limit: 32m, storage_opt: { size: 64M } }
services:
  web:
    <<: *base
    env_file: .env
    command: [sh, -c, 'case $$KEY in *bad) exit 3; esac; httpd -f -p 80 -h /']
    x-hivemind: { route: shop.test, port: 80, test: GET / }
  db:
    <<: *base
    environment: { PASSWORD: "\${PASSWORD:?}" }
    command: [sh, -c, sleep 9999]
`
)

const printed: string[] = []

async function ci(line: string, input = '', shell = {}): Promise<CommandResult> {
  const result = await run([...line.split(' '), '--timeout', '60s'], undefined, { env: { ...env, ...shell }, input })
  printed.push(result.stdout, result.stderr)
  return result
}

const served = async (): Promise<string> => (await get(address, 'shop.test')).body
const listed = async (): Promise<StoredVariable[]> =>
  JSON.parse(expectOk(await ci('app env list shop -o json')).stdout).items
const databases = async (): Promise<string[]> =>
  (await appStatus(site, 'shop')).replicas.filter(({ service }) => service === 'db').map(({ name }) => name)

t.test('variables are stored on a new cluster, and a checkout without .env deploys with them', async t => {
  await site.init('a')
  const saved = `\ufeff# Production\r\nexport KEY='${MARK} $1' # quoted\r\n\r\nPASSWORD = ${MARK}-db\r\n`
  printed.push(await site.a.run('app env set shop --file - --yes', { input: saved }))
  await site.run('role enable nginx')
  const body = { on: true, listen: `${address}:7443` }
  const {
    item: { url, pin }
  } = await site.living.client.call('https-set', { body })
  env.HIVEMIND_TOKEN = (
    await site.run(
      'access-token create ci --permission deployer --accept unprotects:nodes --apps shop --hosts shop.test'
    )
  ).trim()
  expectOk(await ci(`context add ci ${url}/#${pin}`))
  t.match(await ci(`apply -f ${file} --builder buildah`, '', { PASSWORD: `${MARK}-laptop` }), {
    code: 0,
    stdout: /^these variables are stored, and override the shell and \.env: KEY, PASSWORD$/m
  })
  t.equal(await served(), `${MARK} $1`)
})

t.test('a key changes under load, without a checkout, a failed request or a restart of the database', async t => {
  const before = await databases()
  const load = new Load([address], 'shop.test', 2)
  renameSync(checkout, `${checkout}.away`)
  const result = await ci('app env set shop KEY', `${MARK}-2\n`)
  renameSync(`${checkout}.away`, checkout)
  await load.stop()
  t.match(result, { code: 0, stdout: /^web +change +1 +environment \(KEY\)$.*release 2 of shop serves/ms })
  t.strictSame([load.failures, [...load.answers.keys()]], [[], [`${MARK} $1`, `${MARK}-2`]])
  t.strictSame(await databases(), before)
})

t.test('the previous value returns if the release fails, although the deployer is killed during it', async t => {
  const before = await listed()
  t.strictSame(
    before.filter(({ author }) => author.startsWith('token:ci')).map(({ name }) => name),
    ['KEY']
  )
  expectOk(await ci('app env set shop KEY --detach', `${MARK}-bad`))
  await site.a.restart()
  await until('the failure', async () => (await appStatus(site, 'shop')).releases[0]?.state === 'failed')
  t.strictSame(await listed(), before)
  t.match(await ci(`plan -f ${file}`), { code: 0, stdout: /^web +keep/m })
  t.equal(await served(), `${MARK}-2`)
})

t.test('no value is in an output, an error, a log, an export or a command line', async t => {
  t.equal((await ci(`app env set shop KEY=${MARK}`)).code, 2)
  t.equal((await ci('app env set shop --file -', `KEY="${MARK}`)).code, 2)
  t.match(await ci('app env set shop --file -', 'KEY=pa$sword'), { code: 2, stderr: /an unset variable: KEY/ })
  t.match(await ci('app env set shop --file -', 'URL=db://$PASSWORD'), { code: 2, stderr: /a stored variable.*: URL/ })
  t.match(await ci('app env set bank KEY', MARK), { stderr: /only for the applications shop/ })
  const [agent = '', audit = ''] = ['agent.log', 'audit.log'].map(name =>
    readFileSync(join(site.living.dataDir, name), 'utf8')
  )
  t.match(audit, 'app-env-set')
  const places = {
    printed: printed.join(),
    agent,
    audit,
    log: await site.run('log export'),
    exported: await site.run('export'),
    processes: processIds()
      .flatMap(pid => commandLineOf(pid))
      .join()
  }
  t.strictSame(
    Object.entries(places)
      .filter(([, text]) => text.includes(MARK))
      .map(([name]) => name),
    []
  )
})
