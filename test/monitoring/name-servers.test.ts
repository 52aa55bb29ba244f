/**
 * Goal: a dead name server heads `problems` and `why`, above the errors of an application that needs it. Method: a real
 * agent with a container, and a name server in this process, in namespaces with a `resolv.conf` of their own.
 *
 * Roles: deployer, hypervisor, nginx.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, runSystem, until } from '../rig/index.ts'
import { appSite, appsUnavailable } from '../rig/steps/applications.ts'
import { askStatus } from '../rig/steps/balancers.ts'

const skip = appsUnavailable()
if (skip === false) enterOwnNetwork({ hidesMounts: true })

const PAGE = `#!/bin/busybox sh
if /bin/busybox timeout 1 /bin/busybox nslookup -type=a api.test. >/dev/null 2>&1
then printf 'Status: 200 OK\\r\\n\\r\\n'
else printf 'Status: 500 Error\\r\\n\\r\\n'
fi
`
const START = 'echo "ERROR: an old one"; exec /bin/busybox httpd -f -p 8000 -h /'

/** The answer to a query with one question: an address that may not be cached (RFC 1035 4.1). */
function answerTo(query: Buffer): Buffer {
  const header = [...query.subarray(0, 2), 0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]
  const question = query.subarray(12, query.indexOf(0, 12) + 5)
  return Buffer.from([...header, ...question, 0xc0, 12, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 192, 0, 2, 1])
}

t.test('a dead name server comes before the errors of the application that needs it', { skip }, async t => {
  const site = appSite({ t })
  const { network } = site
  const state = { isDead: false, isOver: false }
  const server = createSocket('udp4')
    .bind(53, network.ip('client'))
    .on('message', (query, { port, address }) => {
      if (!state.isDead) server.send(answerTo(query), port, address)
    })
  t.teardown(() => {
    state.isOver = true
    server.close()
  })
  await once(server, 'listening')
  const [image = '', file = '', resolver = ''] = ['box.tar', 'compose.yaml', 'resolv.conf'].map(name => site.path(name))
  writeFileSync(resolver, `nameserver ${network.ip('client')}\n`)
  runSystem('mount', '--bind', resolver, '/etc/resolv.conf')
  writeFileSync(
    image,
    dockerArchive({ Cmd: ['/bin/busybox', 'sh', '-c', START] }, [
      [
        { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
        { type: 'file', name: 'cgi-bin/index.cgi', text: PAGE }
      ]
    ])
  )
  writeFileSync(
    file,
    'name: shop\nservices:\n' +
      '  web: { image: box, storage_opt: { size: 64M }, x-hivemind: { route: shop.test, port: 8000 } }\n'
  )
  await site.init('a')
  for (const line of [
    'role enable hypervisor',
    'role enable nginx',
    `image import box ${image}`,
    `apply -f ${file} --yes`
  ])
    await site.run(line)
  const visit = async (): Promise<number> => await askStatus({ host: network.ip('a'), port: 80 }, 'shop.test')
  const types = async (): Promise<readonly string[]> => (await site.a.problems()).map(({ type }) => type)
  t.equal(await visit(), 200)

  state.isDead = true
  void (async () => {
    for (; !state.isOver; await delay(200)) await visit().catch(() => 0)
  })()
  for (const type of ['name-servers-silent', 'server-errors'])
    await until(type, async () => (await types()).includes(type))
  const cause = `no name server in /etc/resolv.conf of a answers \\(${network.ip('client')}\\)`
  const listed = await site.run('problems')
  t.comment(listed)
  t.match(listed, new RegExp(`^\\w+ +node/a .*\\n? *${cause}`))
  const why = await site.run('why shop.test')
  t.match(why, new RegExp(`^route/\\S+\\n +\\w+ +node/a: ${cause}`))
  t.notMatch(why, 'an old one')

  state.isDead = false
  await until(async () => !(await types()).includes('name-servers-silent'))
  t.equal(await visit(), 200)
})
