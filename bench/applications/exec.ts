/**
 * `app exec` beside `ssh cat`: 100 MB into a replica and out of it, through a link with a round trip of 100 ms. The
 * laptop reaches one node by HTTPS, and the replica runs on another. Limit: 1.5 times the time of ssh in each
 * direction.
 *
 * --gigabyte also copies 1 GB, and shows the peak memory of the client, both agents and the role for each size.
 *
 * The link is a TCP relay that delays every byte, so it loses no packets and has no slow start. Starts two agents with
 * networks of their own, runc, buildah and sshd; needs root.
 */
import assert from 'node:assert/strict'
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { Readable } from 'node:stream'
import { commandLineOf } from '@hivemind/system'
import { HTTPS_PORT, Laptop } from '../../test/rig/clients/laptop.ts'
import { APP, Shop } from '../../test/rig/fixtures/shop.ts'
import { Cleanup, enterOwnNetwork, expectOk, runSystem } from '../../test/rig/index.ts'
import { applyFile, appSite, containersOf } from '../../test/rig/steps/applications.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { requireProgram, residentBytes } from '../measure/processes.ts'

const ROUND_TRIP_MS = 100
const RATIO_MAX = 1.5
const MB = 1_000_000
const DIRECTIONS = ['in', 'out'] as const
type Start = (script: string) => ChildProcessWithoutNullStreams

requireProgram('sshd', 'openssh-server')
enterOwnNetwork()
const cleanup = new Cleanup()
const site = appSite({ cleanup })
const { network } = site
const laptop = new Laptop(site)
const onLaptop = network.prefix('c')
const relayHost = network.ip('client')

/** @returns the port of a relay that leads to a port of node a */
async function openLink(port: number): Promise<number> {
  const later = (work: () => void): void => {
    setTimeout(work, ROUND_TRIP_MS / 2)
  }
  const copy = (from: Socket, to: Socket): Socket =>
    from
      .on('data', bytes => later(() => to.write(bytes)))
      .on('end', () => later(() => to.end()))
      .on('error', () => later(() => to.destroy()))
  const options = { allowHalfOpen: true, noDelay: true }
  // The handshake of TCP takes a round trip too.
  const server = createServer(options, near =>
    setTimeout(() => {
      const far = connect({ ...options, host: network.ip('a'), port })
      copy(near, far)
      copy(far, near)
    }, ROUND_TRIP_MS)
  ).on('connection', near => near.on('error', () => {}))
  await once(server.listen(0, relayHost).unref(), 'listening')
  return (server.address() as AddressInfo).port
}

async function prepareSsh(): Promise<Start> {
  const key = site.path('key')
  const known = site.path('known_hosts')
  runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', key)
  writeFileSync(known, `* ${readFileSync(`${key}.pub`, 'utf8')}`)
  mkdirSync('/run/sshd', { recursive: true })
  const settings = [`-oAuthorizedKeysFile=${key}.pub`, '-oStrictModes=no', '-oPidFile=none']
  runSystem(...network.prefix('a'), '/usr/sbin/sshd', '-f', '/dev/null', '-h', key, ...settings)
  const options = [
    '-F',
    'none',
    '-i',
    key,
    `-oUserKnownHostsFile=${known}`,
    '-oBatchMode=yes',
    `-p${await openLink(22)}`
  ]
  return script => spawn('env', [...onLaptop, 'ssh', ...options, relayHost, script])
}

async function prepareCluster(): Promise<Start> {
  await site.init('a')
  await site.join('b', 'a')
  await site.run('role enable hypervisor --on b')
  const { file } = new Shop(site.directory)
  const box = { build: 'image', command: ['sh', '-c', 'sleep 9999'], storage_opt: { size: '64M' } }
  writeFileSync(file, JSON.stringify({ name: APP, services: { box } }))
  expectOk(await applyFile(site, file, ['--yes']))
  assert.equal(containersOf(site, 'b').length, 1)
  await laptop.signIn(['bench', '--permission', 'admin'], `${relayHost}:${await openLink(HTTPS_PORT)}`)
  network.cut([['c', 'a']]) // The context has also learned the direct address.
  return script => laptop.start(['app', 'exec', APP, 'box', '--', 'sh', '-c', script], onLaptop)
}

/** @returns the seconds from the start of the command to its end */
async function copy(start: Start, direction: (typeof DIRECTIONS)[number], megabytes: number): Promise<number> {
  const isIn = direction === 'in'
  const beganMs = performance.now()
  const child = start(isIn ? 'cat > /dev/null' : `dd if=/dev/zero bs=${MB} count=${megabytes} 2> /dev/null | cat`)
  let received = 0
  Readable.from(Array(isIn ? megabytes : 0).fill(randomBytes(MB))).pipe(child.stdin)
  child.stdout.on('data', (bytes: Buffer) => {
    received += bytes.length
  })
  child.stderr.pipe(process.stderr)
  const [code] = await once(child, 'close')
  assert.deepEqual([code, received], [0, isIn ? 0 : megabytes * MB])
  return (performance.now() - beganMs) / 1_000
}

/** The highest resident memory of each process, in MB, while so much goes in and out. */
async function peakMemory(start: Start, megabytes: number): Promise<Record<string, number>> {
  const role = network
    .processesOf('b')
    .find(
      pid => commandLineOf(pid).at(-1)?.endsWith('main.js') && readlinkSync(`/proc/${pid}/cwd`).endsWith('/hypervisor')
    )
  assert.ok(role !== undefined)
  const peaks: Record<string, number> = {}
  const watched: Start = script => {
    const child = start(script)
    const pids = { client: child.pid ?? 0, 'agent a': site.a.pid, 'agent b': site.b.pid, role }
    const timer = setInterval(() => {
      for (const [name, pid] of Object.entries(pids))
        peaks[name] = Math.max(peaks[name] ?? 0, Math.round(residentBytes(pid) / MB) || 0)
    }, 100)
    return child.once('exit', () => clearInterval(timer))
  }
  for (const direction of DIRECTIONS) await copy(watched, direction, megabytes)
  return peaks
}

try {
  const ssh = await prepareSsh()
  const hivemind = await prepareCluster()
  for (const direction of DIRECTIONS) {
    const theirs = await copy(ssh, direction, 100)
    const ours = await copy(hivemind, direction, 100)
    console.log(
      `100 MB ${direction}: ${ours.toFixed(1)} s, ssh ${theirs.toFixed(1)} s, ` +
        `ratio ${(ours / theirs).toFixed(2)} (limit ${RATIO_MAX})`
    )
    if (ours / theirs > RATIO_MAX) process.exitCode = 1
  }
  if (process.argv.includes('--gigabyte')) {
    console.log('peak resident memory in MB:')
    console.table({ '100 MB': await peakMemory(hivemind, 100), '1 GB': await peakMemory(hivemind, 1_000) })
  }
  console.log(loadAverageText())
} finally {
  cleanup.run()
}
