/**
 * A real container writes to a real systemd-journald. Both run in namespaces of their own with an empty /run, so the
 * journal of the machine gets nothing.
 */
import { execFileSync, spawn } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { container } from '../../../src/hypervisor/drivers/container/driver.ts'
import { whilePaused } from '../../../src/hypervisor/drivers/container/pause.ts'
import { NodeLogs } from '../../../src/hypervisor/logs/node-logs.ts'
import { ContainerNode, ended, shell, until } from '../../support/container-node.ts'
import { dockerArchive } from '../../support/tar-archive.ts'

const BUSYBOX = '/bin/busybox'
const JOURNALD = '/lib/systemd/systemd-journald'
const skip =
  (await container.problem()) ?? ([BUSYBOX, JOURNALD].every(existsSync) ? false : 'needs busybox and systemd')
if (skip !== false) {
  t.pass('', { skip })
  process.exit()
}
if (process.env['TEST_OWN_MOUNTS'] !== String(process.pid)) {
  const words = ['--net', '--mount', '--propagation', 'slave', process.execPath, ...process.execArgv]
  const env = { ...process.env, TEST_OWN_MOUNTS: String(process.pid) }
  process.execve?.('/usr/bin/unshare', ['unshare', ...words, import.meta.filename], env)
  throw new Error('this Node cannot enter a namespace')
}
for (const point of ['/run', '/etc/systemd']) execFileSync('mount', ['--no-mtab', '-t', 'tmpfs', 'journal', point])
mkdirSync('/run/systemd')
writeFileSync('/etc/systemd/journald.conf', '[Journal]\nStorage=volatile\nReadKMsg=no\nAudit=\nForwardToWall=no\n')
// In the image of a container, this file is empty.
writeFileSync('/run/machine-id', `${'1'.repeat(32)}\n`)
execFileSync('mount', ['--bind', '/run/machine-id', '/etc/machine-id'])

const node = new ContainerNode(dockerArchive({}, [[{ type: 'file', name: 'bin/sh', text: readFileSync(BUSYBOX) }]]))
t.teardown(async () => await node.remove())

async function startReplica(name: string, line: string, journald?: object) {
  const replica = { application: 'shop', service: 'web', revision: '1', image: 'a'.repeat(64), runtime: { journald } }
  return await node.start(name, { replica, command: ['/bin/sh', '-c', line] })
}

/** @returns the lines that `app logs` would show */
async function runReplica(name: string, journald?: object): Promise<string[]> {
  const guest = await startReplica(name, 'echo good; echo bad >&2', journald)
  await ended(guest)
  const lines = new NodeLogs(() => dirname(dirname(guest.directory))).readReplica(name, {})
  return (await Readable.from(lines).toArray()).map(({ text }) => text).sort()
}

function entries(): string[] {
  const json = execFileSync('journalctl', ['--directory=/run/log/journal', '--output=json', '--quiet'])
  return (String(json).match(/.+/g) ?? [])
    .map(line => JSON.parse(line))
    .filter(one => 'CONTAINER_ID' in one)
    .map(one => `${one.SYSLOG_IDENTIFIER} ${one.CONTAINER_NAME} ${one.PRIORITY} ${one.MESSAGE.trim()}`)
    .sort()
}

t.test('on a node without a journal, the replica runs and keeps its log', async t => {
  t.same(await runReplica('early', {}), ['bad', 'good'])
})

t.test('under its longer ID, the container can be paused, runs programs, and has an exit code', async t => {
  const guest = await startReplica('long', 'until [ -e /end ]; do sleep 0.02; done; exit 3', {})
  await whilePaused([guest], async () => {})
  await shell(guest, 'touch /end')
  t.match(await ended(guest), { program: { exit: { code: 3 } } })
})

t.test('lines go to the journal with their tag, replica and priority, and stay in the log', async t => {
  const journald = spawn(JOURNALD, { stdio: 'ignore', env: { SYSTEMD_LOG_TARGET: 'null' } })
  t.teardown(() => journald.kill('SIGKILL'))
  await until(async () => existsSync('/run/log/journal') || journald.exitCode !== null)
  await runReplica('plain')
  t.same(await runReplica('one', {}), ['bad', 'good'])
  await runReplica('two', { tag: 'own' })
  await until(async () => entries().length >= 4)
  t.same(entries(), ['own two 3 bad', 'own two 6 good', 'shop.web one 3 bad', 'shop.web one 6 good'])
})
