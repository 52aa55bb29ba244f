/**
 * Goal: the check of an idle web hook fails if a notice would, and sends nothing. Method: Debian's tinyproxy with a
 * password, and servers on 127.0.0.1.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { createServer as createTlsServer, setDefaultCACertificates } from 'node:tls'
import { run, runProbe } from '@hivemind/system'
import { checkWebHook } from '@hivemind/system/notices'
import t from 'tap'
import { unavailable } from '../rig/cleanup.ts'

/** 127.0.0.1 under a name, since loopback addresses are always called directly. Only tinyproxy resolves it. */
const HOST = 'hook.test'
const skip = unavailable('tinyproxy', 'openssl', 'unshare')

async function listen(server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1').unref(), 'listening')
  return (server.address() as AddressInfo).port
}

async function closedPort(): Promise<number> {
  const server = createServer()
  const port = await listen(server)
  await once(server.close(), 'close')
  return port
}

t.test('the check of a web hook', { skip }, async t => {
  const cwd = t.testdir()
  const request = 'req -x509 -newkey ed25519 -nodes -keyout key -out cert -subj /CN=hook -addext'.split(' ')
  await run('openssl', [...request, `subjectAltName=DNS:${HOST},IP:127.0.0.1`], { cwd })
  const key = readFileSync(`${cwd}/key`)
  const cert = readFileSync(`${cwd}/cert`)
  let received = ''
  const secure = await listen(
    createTlsServer({ key, cert }, socket =>
      socket
        .on('error', () => {})
        .on('data', bytes => {
          received += String(bytes)
        })
    )
  )
  const port = await closedPort()
  const dead = await closedPort()
  const barred = await listen(createServer())
  writeFileSync(
    `${cwd}/conf`,
    `Listen 127.0.0.1\nPort ${port}\nTimeout 600\nBasicAuth ann secret\nConnectPort ${secure}\nConnectPort ${dead}\n`
  )
  writeFileSync(`${cwd}/hosts`, `127.0.0.1 ${HOST}\n`)
  const script = 'mount --bind hosts /etc/hosts && exec tinyproxy -d -c conf'
  const proxy = spawn('unshare', ['--mount', '--propagation=slave', 'sh', '-c', script], { cwd, stdio: 'ignore' })
  t.teardown(() => proxy.kill('SIGKILL'))
  while (!(await runProbe({ type: 'tcp', host: '127.0.0.1', port }, { timeoutMs: 1_000 })).ok) await delay(20)

  async function outcome(login: string, url: string): Promise<string> {
    Object.assign(process.env, { HIVEMIND_PROXY: `${login}127.0.0.1:${port}`, NO_PROXY: 'none' })
    return await checkWebHook(url).then(
      () => 'passes',
      ({ message }: Error) => message
    )
  }

  await t.test('it fails with a wrong or missing password of the proxy', async t => {
    const refused = /^(?!.*hunter2).*through the proxy \S+ the proxy answered 40[17], so check its user and password$/
    t.match(await outcome('ann:hunter2@', `https://${HOST}:${secure}/KEY`), refused)
    t.match(await outcome('', `https://${HOST}:${secure}/KEY`), refused)
    t.match(await outcome('ann:hunter2@', `http://${HOST}:${barred}/KEY`), refused)
  })

  await t.test('it fails if the proxy cannot or may not reach the web hook', async t => {
    t.match(await outcome('ann:secret@', `https://${HOST}:${dead}/KEY`), /the proxy answered 50\d$/)
    t.match(await outcome('ann:secret@', `https://${HOST}:${barred}/KEY`), /the proxy answered 403$/)
  })

  await t.test('plain HTTP passes although the proxy allows no tunnel to its port', async t => {
    t.equal(await outcome('ann:secret@', `http://${HOST}:${barred}/KEY`), 'passes')
  })

  await t.test('it verifies the certificate on both ways, and sends no request', async t => {
    const urls = [`https://${HOST}:${secure}/KEY`, `https://127.0.0.1:${secure}/KEY`]
    for (const url of urls) t.match(await outcome('ann:secret@', url), /self.signed/)
    setDefaultCACertificates([cert])
    for (const url of urls) t.equal(await outcome('ann:secret@', url), 'passes')
    t.equal(received, '')
  })
})
