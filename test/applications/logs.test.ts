/**
 * Goal: `app logs` merges the lines of three nodes, also those of replicas that are gone, and names a node that is
 * down. A release that fails its health check says why. Method: real agents with runc.
 *
 * Roles: deployer, hypervisor.
 */
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import type { LogLine } from '@hivemind/contracts'
import t from 'tap'
import { ran } from '../../packages/node/cli/test/running.ts'
import { dockerArchive } from '../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { enterOwnNetwork, expectOk, until } from '../rig/index.ts'
import { applyFile, appSite, appStatus, appsUnavailable, HOSTS, loseNode } from '../rig/steps/applications.ts'

const skip = appsUnavailable()
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
enterOwnNetwork()

const site = appSite({ t })

const shell = (line: string): string[] => ['/bin/busybox', 'sh', '-c', line]

function project(version: number, more: object = {}): string {
  const file = site.path('compose.yaml')
  const command = shell(
    `trap "echo bye ${version}; exit" TERM; echo hello ${version}; while sleep 0.5; do echo tick; done`
  )
  const web = { image: 'box', command, mem_limit: '32M', deploy: { replicas: 3 }, ...more }
  writeFileSync(file, JSON.stringify({ name: 'shop', services: { web } }))
  return file
}

const logs = async (...words: readonly string[]): Promise<LogLine[]> =>
  (await site.json('app logs shop', ...words)).items
const greetings = (lines: readonly LogLine[]): string[] => lines.map(({ text }) => text).filter(text => text !== 'tick')
const thrice = (...texts: readonly string[]): string[] => texts.flatMap(text => [text, text, text])

t.test('a reader follows the replicas of three nodes through an update', async t => {
  await site.init('a')
  for (const name of HOSTS.slice(1)) await site.join(name, 'a')
  await site.run('role enable hypervisor')
  const image = site.path('box.tar')
  writeFileSync(image, dockerArchive({}, [[{ type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') }]]))
  await site.run('image import box', image)
  expectOk(await applyFile(site, project(1), ['--yes']))
  const [stop, lines]: [AbortController, LogLine[]] = [new AbortController(), []]
  const following = ran(['app', 'logs', 'shop', '-f', '-o', 'ndjson', '--data-dir', site.living.dataDir], {
    stop: stop.signal,
    onOut: text => lines.push(JSON.parse(text))
  })
  t.teardown(() => stop.abort())
  await until('the old lines', async () => greetings(lines).length === 3)
  expectOk(await applyFile(site, project(2)))
  await until('the new lines', async () => greetings(lines).length >= 9)
  stop.abort()
  t.same([(await following).exit, greetings(lines).sort()], [0, thrice('bye 1', 'hello 1', 'hello 2')])
})

t.test('the lines of the last release outlive its replicas', async t => {
  await until('their removal', async () => globSync(`${site.directory}/*/roles/*/guests/*`).length === 3)
  t.same(greetings(await logs()), thrice('hello 2'))
  t.same(greetings(await logs('web', '--release', '1')), thrice('hello 1', 'bye 1'))
  t.match(
    await site.run('app logs shop --replica shop.web.1.2 -n 1 -t'),
    /^[\d-]+T[\d:.]+Z shop\.web\.1\.2 \| bye 1\n$/
  )
  t.match(await site.try('app logs shop --release 9'), { code: 5, stderr: /its newest is 2/ })
})

t.test('lines come in the order of their time, and a window has exactly its lines', async t => {
  const all = await logs('--since', '1d')
  const times = all.map(({ time }) => time)
  t.same(times, times.toSorted())
  t.same(greetings(all), thrice('hello 1', 'hello 2', 'bye 1'))
  const [since = '', end = ''] = ['hello 2', 'bye 1'].map(
    text => `${all.find(one => one.text === text)?.time.slice(0, 23)}000000Z`
  )
  t.same(
    await logs('--since', since, '--until', end),
    all.filter(({ time }) => time >= since && time < end)
  )
})

t.test('a release that fails its health check shows the code, the output, and a kill for memory', async t => {
  const check = 'dd if=/dev/zero of=/dev/null bs=100M count=1; echo no database >&2; exit 7'
  const healthcheck = { test: ['CMD', ...shell(check)], interval: '1s', retries: 1 }
  const { code, stdout } = await site.try('apply -f', project(3, { healthcheck, deploy: { replicas: 1 } }))
  t.equal(code, 1)
  t.match(stdout, /its health check fails: it exited with code 7; one of its processes was killed/)
  t.match(stdout, /Health check output:\n.* {2}no database\nThe last lines of shop\.web\.3\.1:\n {2}\w/s)
  t.notMatch(JSON.stringify(await appStatus(site, 'shop')), /no database/, 'viewers do not see the output')
})

t.test('a node that is down is named, and hides no lines of the others', async t => {
  await loseNode(site, 'c')
  await until('the lines of the others', async () => {
    const { code, stdout, stderr } = await site.try('app logs shop --release 1')
    return code === 10 && t.match({ stdout, stderr }, { stdout: /bye 1/, stderr: /lines may be missing from node c/ })
  })
})
