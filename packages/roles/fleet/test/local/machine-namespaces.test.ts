/**
 * Machines with namespaces of their own reach the voter, keep their changes of /etc for themselves, and leave nothing
 * behind. Their program is a stand-in for hivemind. The test runs in a network of its own.
 */
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Provider } from '@hivemind/clouds'
import t from 'tap'
import { until } from '../../../../../test/rig/until.ts'
import { local } from '../../src/local/local.ts'
import { interfaceOf } from '../../src/local/network.ts'

const VOTER = '198.19.255.1'
const OWN_NETWORK = 'ip link set lo up && ip address add "$0/32" dev lo && exec "$@"'

/** Changes /etc, leaves a process that hides where it comes from, and calls the voter. */
const PROGRAM = `
const { spawn } = require('node:child_process')
require('node:fs').writeFileSync('/etc/hivemind-test', '')
spawn('sh', ['-c', 'sleep 60 & echo $! > pid'], { env: { PATH: process.env.PATH } }).on('exit', () => {
  const [host, port] = process.argv[2].split(':')
  const socket = require('node:net').connect(port, host, () => {
    socket.end(JSON.stringify([require('node:os').hostname(), socket.localAddress]))
  })
})
`

const ip = (...words: readonly string[]): string => spawnSync('ip', words, { encoding: 'utf8' }).stdout
const bridges = (): string => ip('-brief', 'link', 'show', 'type', 'bridge')
const isRunning = (pid: string): boolean =>
  existsSync(`/proc/${pid}`) && !/^State:\tZ/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))

if (process.env['HIVEMIND_TEST_NETWORK'] === undefined) {
  t.test('the tests pass in a network namespace', { skip: process.getuid?.() !== 0 && 'needs root' }, t => {
    const own = [process.execPath, ...process.execArgv, fileURLToPath(import.meta.url)]
    const { status, stdout, stderr } = spawnSync('unshare', ['--net', 'sh', '-c', OWN_NETWORK, VOTER, ...own], {
      encoding: 'utf8',
      env: { ...process.env, HIVEMIND_TEST_NETWORK: '1' }
    })
    t.equal(status, 0, `${stdout}${stderr}`)
    t.end()
  })
} else {
  const directory = mkdtempSync(join(tmpdir(), 'hm-'))
  const calls: Array<readonly [host: string, address: string]> = []
  const voter = createServer(socket => {
    socket
      .on('data', text => {
        calls.push(JSON.parse(String(text)))
      })
      .on('error', () => {})
  })
  t.before(async () => {
    await new Promise<void>(resolve => voter.listen(0, VOTER, resolve))
  })
  t.teardown(() => {
    voter.close()
    rmSync(directory, { recursive: true, force: true })
  })
  const open = (): Provider =>
    local({ directory, command: [process.execPath, '-e', PROGRAM, '--'], isolation: 'namespaces' })
  const create = async (machine: string): ReturnType<Provider['create']> => {
    const { port } = voter.address() as { readonly port: number }
    const userData = `hivemind join ${VOTER}:${port} --token hmj_x`
    return await open().create({ cluster: 'C1', machine, region: '-', size: '-', image: '-', userData })
  }
  const called = async (count: number): Promise<void> => {
    await until(() => calls.length >= count)
  }

  t.test('machines reach the voter, and leave nothing behind', async t => {
    t.match(await create('px-1'), { machine: 'px-1', reason: 'created with namespaces of its own' })
    await create('px-2')
    await called(2)
    t.same(calls.map(([host]) => host).toSorted(), ['px-1', 'px-2'])
    t.equal(new Set(calls.map(([, address]) => address)).size, 2)
    t.not(hostname(), 'px-1')
    t.notOk(existsSync('/etc/hivemind-test'))
    t.ok(existsSync(join(directory, 'px-1', 'system', 'etc', 'hivemind-test')), 'the agent does not close this /etc')
    const [first = '', second = ''] = ['px-1', 'px-2'].map(name =>
      readFileSync(join(directory, name, 'pid'), 'utf8').trim()
    )
    t.ok(isRunning(first) && isRunning(second))
    await open().delete('px-1')
    t.notOk(isRunning(first))
    t.ok(isRunning(second))
    t.match(bridges(), interfaceOf(directory))
    await open().delete('px-2')
    t.notOk(isRunning(second))
    t.equal(bridges(), '')
    t.same(
      readdirSync(directory).filter(name => name !== 'compile-cache'),
      []
    )
  })

  t.test('the bridge keeps its MAC address when a port with a lower address is added', async t => {
    await create('px-0')
    await called(3)
    const addressOf = (): string => JSON.parse(ip('-json', 'link', 'show', interfaceOf(directory)))[0].address
    const before = addressOf()
    ip('link', 'add', 'low', 'address', '00:00:00:00:00:01', 'master', interfaceOf(directory), 'type', 'veth')
    t.match(ip('link', 'show', 'master', interfaceOf(directory)), 'low')
    t.equal(addressOf(), before)
    ip('link', 'delete', 'low')
    await open().delete('px-0')
  })

  t.test('the leftovers of a crash are reused or removed', async t => {
    ip('link', 'add', interfaceOf(directory), 'type', 'bridge')
    await create('px-3')
    await called(4)
    t.equal(calls.at(-1)?.[0], 'px-3')
    ip('link', 'delete', interfaceOf(directory))
    await open().delete('px-3')
    t.equal(bridges(), '')
    ip('link', 'add', interfaceOf(directory), 'type', 'bridge')
    ip('address', 'add', '198.18.7.1/24', 'dev', interfaceOf(directory)) // It is not up yet.
    await create('px-4')
    await called(5)
    await open().delete('px-4')
    t.equal(bridges(), '')
  })
}
