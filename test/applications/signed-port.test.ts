/**
 * Goal: with a CA's certificate on the agent's port, a link works directly and through proxies that choose by name, and
 * no context is lost to a change of the certificate. Method: one real agent with runc, behind an nginx of the test.
 *
 * Roles: deployer, hypervisor.
 */
import { spawn } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { STREAM_MODULE } from '../../packages/roles/nginx/src/nginx/stream-lines.ts'
import { type CommandResult, enterOwnNetwork, expectOk, run, runSystem, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t, own: 'a' })

/** The network is the test's own, so these ports are free. */
const PORTS = { direct: 7443, terminating: 8443, passing: 9443 } as const
const authority = site.path('authority.pem')
const signed = site.path('signed.pem')
const compose = site.path('shop/compose.yaml')
const REQUEST = 'req -x509 -newkey rsa:2048 -nodes -keyout - -subj'.split(' ')
writeFileSync(authority, runSystem('openssl', ...REQUEST, '/CN=authority'))
mkdirSync(site.path('shop'))
copyFileSync('/bin/busybox', site.path('shop/busybox'))
site.write('shop/Dockerfile', 'FROM scratch\nCOPY busybox /bin/sh\nCOPY way /way\n')
writeFileSync(
  compose,
  `services:
  web: { build: ., command: [sh, -c, sleep 9999], stop_grace_period: 1s, mem_limit: 32m, storage_opt: { size: 64M } }
`
)
site.write(
  'front.conf',
  `load_module ${STREAM_MODULE};
daemon off; master_process off; pid front.pid; events {}
http {
  access_log off;
  server { listen 127.0.0.1:${PORTS.terminating} ssl default_server; ssl_reject_handshake on; return 421; }
  server {
    listen 127.0.0.1:${PORTS.terminating} ssl; server_name localhost;
    ssl_certificate ${signed}; ssl_certificate_key ${signed};
    location / {
      proxy_pass https://127.0.0.1:${PORTS.direct};
      proxy_http_version 1.1;
      proxy_set_header Upgrade $http_upgrade;
      proxy_set_header Connection $http_connection;
      proxy_read_timeout 1d;
      client_max_body_size 0;
    }
  }
}
stream {
  map $ssl_preread_server_name $agent { localhost 127.0.0.1:${PORTS.direct}; }
  server { listen 127.0.0.1:${PORTS.passing}; ssl_preread on; proxy_pass $agent; }
}
`
)

async function laptop(line: string, trusted = authority): Promise<CommandResult> {
  const env = { ...site.commandEnv, HOME: site.path('laptop'), NODE_EXTRA_CA_CERTS: trusted }
  return await run(['--timeout', '60s', ...line.split(' ')], undefined, { env })
}

const linkFor = async (person: string): Promise<string> => (await site.json('person add', person, '--admin')).item.link

/** Without the voters that it has learned, a context cannot go around a proxy. */
const forgetVoters = (): void => rmSync(site.path('laptop/.hivemind/voters.json'), { force: true })

async function installCertificate(): Promise<void> {
  const name = ['-addext', 'subjectAltName=DNS:localhost']
  writeFileSync(signed, runSystem('openssl', ...REQUEST, '/CN=api', ...name, '-CA', authority))
  await site.run('agent https on --certificate', signed, '--key', signed)
}

t.test('contexts and links with a pin still work after the port has got a certificate of a CA', async t => {
  await site.init('a')
  await site.run('agent https on --listen', `127.0.0.1:${PORTS.direct}`)
  expectOk(await laptop(`context add pinned ${await linkFor('pinned')}`))
  const unused = (await linkFor('late')).replace(`127.0.0.1:${PORTS.direct}`, `localhost:${PORTS.passing}`)
  await installCertificate()
  const front = spawn('/usr/sbin/nginx', ['-p', site.path(''), '-c', 'front.conf', '-e', 'front.log'], {
    stdio: 'ignore'
  })
  site.cleanup.add(() => front.kill('SIGKILL'))
  await until('nginx', async () => existsSync(site.path('front.pid')))
  t.match(await laptop('--context pinned auth whoami', ''), { code: 0, stdout: /person:pinned/ })
  t.has(await laptop(`context add late ${unused}`, ''), { code: 0 })
})

for (const [way, port] of Object.entries(PORTS)) {
  t.test(`a new link works for apply and app exec at the ${way} port`, async t => {
    expectOk(await laptop(`context add ${way} ${(await linkFor(way)).replace(`:${PORTS.direct}`, `:${port}`)}`))
    site.write('shop/way', way)
    forgetVoters()
    expectOk(await laptop(`--context ${way} apply -f ${compose} --builder buildah --wait 3m --yes`))
    forgetVoters()
    t.has(await laptop(`--context ${way} app exec shop web -- sh -c cat</way`), { code: 0, stdout: way })
  })
}

t.test('every context outlasts a renewal', async t => {
  await installCertificate()
  forgetVoters()
  for (const name of ['pinned', 'late', ...Object.keys(PORTS)])
    t.has(await laptop(`--context ${name} auth whoami`), { code: 0 }, name)
})

t.test('a link without a pin is refused for an unknown CA, and for another name', async t => {
  t.match((await laptop(`context add x https://localhost:${PORTS.direct}`, '')).stderr, /HIVE_API_UNTRUSTED/)
  t.match((await laptop(`context add x https://127.0.0.1:${PORTS.direct}`)).stderr, /HIVE_API_UNTRUSTED/)
})
