/**
 * Whether a pool has capacity when it is needed. Limits: a spare has the clients 10 s after a machine is killed or
 * full; no machine gets more than 1.3 times its capacity; nobody is refused; idle connections order no machine.
 *
 * Needs root. Starts agents, sshd, ssh and nginx in a network of its own. `--rounds 3`, and `--only NAME` for one of
 * spare, balancer, refresh, burst, faults and idle.
 *
 * Machines come from the provider `local`, and start within seconds. A killed machine loses its network first, so that
 * no peer is told. `refresh` also kills the holder of `fleet`. The pool of `faults` keeps 40 connections free for one
 * new client a second.
 */
import { connect } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { runSync } from '@hivemind/system'
import type { SshClients } from '../../packages/tools/lab/src/clients/ssh-clients.ts'
import { enterNetwork } from '../../packages/tools/lab/src/cluster/own-network.ts'
import { run, Site } from '../../test/rig/index.ts'
import { loadAverageText } from '../measure/comparison.ts'
import { CAPACITY, ProxyPool, SSH_PORT, VOTERS } from './load/proxy-pool.ts'

const TAKEOVER_MS_MAX = 10_000
const LOAD_MAX = CAPACITY * 1.3
/** For documentation (RFC 5737), and only routed in the network of this bench. */
const FLOATING = '198.51.100.10'
const POOL = `pool add px --provider local --connections ${CAPACITY}`

const { values } = parseArgs({ options: { rounds: { type: 'string', default: '3' }, only: { type: 'string' } } })
const rounds = Number(values.rounds)
const { host } = enterNetwork('namespaces', process.env)

function report(isMet: boolean, text: string): void {
  console.log(`${isMet ? 'met' : 'NOT MET'}: ${text}`)
  if (!isMet) process.exitCode = 1
}
const since = (startMs: number): string => `${((performance.now() - startMs) / 1_000).toFixed(1)} s`

/** Resolves when all have logged in, or are refused. */
async function arrive(pool: ProxyPool, clients: SshClients, count: number): Promise<void> {
  const done = (): number => clients.figures.connected + clients.figures.refused
  const wanted = done() + count
  for (let one = 0; one < count; one++) clients.arrive()
  await pool.wait(`${count} clients`, async () => done() >= wanted)
}

async function leaveAll(pool: ProxyPool, clients: SshClients): Promise<void> {
  while (clients.leave());
  await pool.wait('the end of all clients', async () => clients.figures.connected === 0)
}

async function spare(pool: ProxyPool): Promise<void> {
  const clients = await pool.startProxies()
  await pool.site.run(`${POOL} --minimum 1 --spares 1 --maximum 3 --free-low 1 --free-high 1`)
  for (let round = 0; round <= rounds; round++) {
    const [active = '', waiting = ''] = (await pool.settled('ready', 'spare')).map(({ name }) => name)
    await pool.wait('DNS without the spare', async () => (await pool.inDns()).join() === active)
    const isKilled = round < rounds
    if (!isKilled) await arrive(pool, clients, CAPACITY)
    const startMs = performance.now()
    if (isKilled) await pool.kill(active)
    await pool.wait('DNS with only the spare', async () => (await pool.inDns()).join() === waiting)
    await arrive(pool, clients, 1)
    const isMet = performance.now() - startMs <= TAKEOVER_MS_MAX && clients.figures.refused === 0
    const taken = `a machine is ${isKilled ? 'killed' : 'full'}, and a client is on the spare after ${since(startMs)}`
    await pool.wait('a new spare', async () =>
      (await pool.machines()).some(({ name, state }) => state === 'spare' && name !== active && name !== waiting)
    )
    report(isMet, `${taken}; a new spare is ready after ${since(startMs)}`)
    await leaveAll(pool, clients)
    if (isKilled) await pool.delete(active)
  }
}

async function balancer(pool: ProxyPool): Promise<void> {
  for (const role of ['nginx', 'floating-ip']) await pool.enable(role, '-l pool=px')
  await pool.site.run(`${POOL} --minimum 2 --maximum 2 --scale-by none`)
  await pool.settled('ready', 'ready')
  runSync('/usr/bin/ip', ['route', 'add', FLOATING, 'dev', pool.bridge])
  await pool.site.run(`address add ${FLOATING}/32 --interface eth0 --check tcp:127.0.0.1:80`)
  const holder = async (): Promise<string> =>
    await pool.wait('an answer at the address', async () => {
      await fetch(`http://${FLOATING}/`, { signal: AbortSignal.timeout(500), headers: { connection: 'close' } })
      return (await pool.ask<{ readonly node: string }>('floating-ip', 'address-list'))[0]?.node || false
    })
  for (let round = 0; round < rounds; round++) {
    const active = await holder()
    const startMs = performance.now()
    await pool.kill(active)
    await pool.delete(active)
    const next = await holder()
    const moved = `the active balancer is deleted, and the address answers on the other after ${since(startMs)}`
    await pool.wait('its end', async () => (await pool.machines()).every(({ name }) => name !== active))
    await pool.settled('ready', 'ready')
    report(next !== active, `${moved}; a new passive one is ready after ${since(startMs)}`)
  }
}

async function refresh(pool: ProxyPool): Promise<void> {
  const clients = await pool.startProxies()
  await pool.site.run(`${POOL} --minimum 2 --maximum 2 --free-low 5 --free-high 5`)
  const old = (await pool.settled('ready', 'ready')).map(({ name }) => name)
  const traffic = setInterval(() => {
    clients.arrive()
    if (clients.figures.connected > 4) clients.leave()
  }, 1_000)
  const startMs = performance.now()
  try {
    await pool.site.run('pool refresh px')
    await pool.wait('a third machine', async () => (await pool.machines()).length === 3)
    const { items } = await pool.site.a.client.call('role-list')
    await pool.site.node(items.find(({ name }) => name === 'fleet')?.holding[0]?.name ?? '').kill()
    await pool.wait('new machines', async () => (await pool.machines()).every(({ name }) => !old.includes(name)))
    await pool.settled('ready', 'ready')
  } finally {
    clearInterval(traffic)
  }
  const { arrived, refused, cut, problems } = clients.figures
  report(
    refused + cut === 0,
    `two machines are replaced in ${since(startMs)}, although the holder is killed: ` +
      [`of ${arrived} clients, ${refused} are refused and ${cut} cut`, ...problems].join('; ')
  )
}

async function burst(pool: ProxyPool): Promise<void> {
  const clients = await pool.startProxies({ order: 'newest-first' })
  await pool.site.run(`${POOL} --minimum 3 --maximum 3`)
  await pool.settled('ready', 'ready', 'ready')
  for (let round = 0; round < rounds; round++) {
    await pool.wait('three machines in DNS', async () => (await pool.inDns()).length === 3)
    await arrive(pool, clients, 25)
    await leaveAll(pool, clients)
  }
  const { mostOnOneMachine: most, refused } = clients.figures
  report(
    most <= LOAD_MAX && refused === 0,
    `${rounds} bursts of 25 clients with newest-first: at most ${most} on a machine for ${CAPACITY}, ${refused} refused`
  )
}

async function idle(pool: ProxyPool): Promise<void> {
  const clients = await pool.startProxies()
  await pool.site.run(`${POOL} --minimum 1 --maximum 3 --free-low 3 --free-high 20`)
  const [{ name } = { name: '' }] = await pool.settled('ready')
  for (let round = 0; round < 2 * rounds; round++) {
    // The clients come from the address of the bridge.
    const sockets = Array.from({ length: 1_000 }, () =>
      connect({ host: pool.addressOf(name), port: SSH_PORT, localAddress: host })
        .on('error', () => {})
        .resume()
    )
    await arrive(pool, clients, 2)
    await delay(5_000) // For a report of the machine.
    await leaveAll(pool, clients)
    for (const socket of sockets) socket.destroy()
  }
  const { arrived, refused } = clients.figures
  const { length } = await pool.machines()
  report(
    refused === 0 && length === 1,
    `one host opens 1,000 idle connections ${2 * rounds} times: ` +
      `${refused} of ${arrived} other clients are refused, and ${length - 1} machines are ordered`
  )
}

async function faults({ site: { directory } }: ProxyPool): Promise<void> {
  const { code, stdout, stderr } = await run([
    'lab',
    'fleet',
    '--faults',
    '--for',
    '150s',
    '--dir',
    `${directory}/lab`,
    '-o',
    'json'
  ])
  if (stdout === '') return report(false, stderr)
  const { clients, machines } = JSON.parse(stdout).item
  const { arrived, refused, cut, mostOnOneMachine: most, problems } = clients
  const isMet = code === 0 && most <= LOAD_MAX && machines.orphans === 0
  report(
    isMet,
    `the first size is sold out, and every third call fails: of ${arrived} ` +
      `clients, ${refused} are refused and ${cut} cut; at most ${most} on a machine for ${CAPACITY}; ` +
      `${machines.created} machines, ${[`${machines.orphans} orphans`, ...problems].join('; ')}`
  )
}

const trials = [spare, balancer, refresh, burst, idle, faults].filter(({ name }) => name === (values.only ?? name))
if (trials.length === 0) throw new Error(`there is no trial "${values.only}"`)
for (const trial of trials) {
  await using site = new Site({
    each: name => ({ address: `${host}:${7_400 + VOTERS.indexOf(name)}` }),
    timeout: '60s'
  })
  await using pool = new ProxyPool(site, host)
  if (trial !== faults) {
    await site.voters(VOTERS.length)
    await pool.enableProvider()
  }
  await trial(pool)
}
console.log(loadAverageText())
process.exit()
