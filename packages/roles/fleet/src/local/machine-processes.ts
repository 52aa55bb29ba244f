/** Starts the agent of a machine, and kills everything that runs on it. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, mkdirSync, openSync, readlinkSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { environmentOf, findProgram, processIds, readIfAny, sendSignal, statOf } from '@hivemind/system'
import { NAMESPACES } from './isolation.ts'
import type { JoinCommand } from './join-command.ts'
import { type Bridge, interfaceOf, SYSTEM_PATH } from './network.ts'

export interface NewMachine {
  readonly command: readonly string[]
  readonly join: JoinCommand
  readonly machine: string
  readonly address: string
  /** The data directory of its agent. */
  readonly home: string
  /** The bridge that connects the machine; null if it has no namespaces of its own. */
  readonly network: Bridge | null
}

/** Marks the processes of a machine. */
const MACHINE_VARIABLE = 'HIVEMIND_LOCAL_MACHINE'
/** Programs of roles outlive their agent and do not inherit `MACHINE_VARIABLE`, so they are found by this variable. */
const PROGRAM_VARIABLE = 'HIVEMIND_PROCESS_HOME'
/** Where the agent of a machine with an own network listens. */
const PORT = 7_400
const OWN_NETWORK = '/proc/self/ns/net'
/** Names the network namespace of a machine that has one. */
const NETWORK_FILE = 'network'
const KILL_MS = 10_000
const POLL_MS = 20

/**
 * The script that sets up the namespaces of a machine. It first creates the veth pair, here called cable, in the
 * network of this computer, which is open as file 3. The shell never exits, so the namespaces can be found even after
 * the agent has ended.
 */
const BOOT = `
home=$1 name=$2 address=$3 gateway=$4 bridge=$5 cable=$6; shift 6
readlink /proc/self/ns/net > "$home/${NETWORK_FILE}"
nsenter --net=/proc/self/fd/3 ip link add "$cable" master "$bridge" up type veth peer name eth0 netns $$
exec 3<&-
ip link set lo up
ip address add "$address/24" dev eth0
ip link set eth0 up
ip route add default via "$gateway"
hostname "$name"
# Not directly in the data directory, whose entries the agent closes to other accounts.
mkdir "$home/system"
cp -a /etc "$home/system"
mount --bind "$home/system/etc" /etc
echo "$name" > "$home/system/etc/hostname"
echo "$address $name" >> "$home/system/etc/hosts"
"$@"
mkfifo "$home/on"
read -r _ <> "$home/on"
`

/** Resolves when `hivemind join` has been started. Its output is in `join.log`. */
export async function startMachine(machine: NewMachine): Promise<void> {
  const {
    join: { token },
    home,
    network
  } = machine
  mkdirSync(home, { recursive: true, mode: 0o700 })
  const [program = '', ...words] = await commandOf(machine)
  const log = openSync(join(home, 'join.log'), 'a', 0o600)
  const outside = network === null ? null : openSync(OWN_NETWORK, 'r')
  try {
    const child = spawn(program, words, {
      cwd: home,
      env: machineVariables(machine),
      detached: true,
      stdio: ['pipe', log, log, ...(outside === null ? [] : [outside])]
    })
    child.unref()
    child.stdin?.on('error', () => {}) // It ended early; its log says why.
    child.stdin?.end(token)
    await once(child, 'spawn')
  } finally {
    for (const file of [log, outside]) if (file !== null) closeSync(file)
  }
}

async function commandOf({
  command,
  join: { peers },
  machine,
  address,
  home,
  network
}: NewMachine): Promise<readonly string[]> {
  const port = network === null ? await freePort(address) : PORT
  const place = ['--name', machine, '--data-dir', home, '--listen', `${address}:${port}`]
  const joining = [...resolveProgram(command), 'join', ...peers, ...place, '--token-file', '-', '--detach']
  if (network === null) return joining
  const { bridge, gateway } = network
  const given = [home, machine, address, gateway, bridge, interfaceOf(home)]
  return ['unshare', ...NAMESPACES, 'sh', '-euc', BOOT, 'machine', ...given, ...joining]
}

/**
 * Roles have a plain PATH, on which a checkout or a user's npm prefix is not. Then `hivemind` is the installation that
 * runs this role, from its sources if the role is.
 */
function resolveProgram(command: readonly string[]): readonly string[] {
  const [program, ...words] = command
  if (program !== 'hivemind' || findProgram(program) !== undefined) return command
  const launcher = fileURLToPath(new URL('../bin/hivemind.js', import.meta.resolve('@hivemind/cli')))
  return [process.execPath, ...process.execArgv.filter(word => word.startsWith('--conditions')), launcher, ...words]
}

const machineVariables = ({ home, network }: NewMachine): NodeJS.ProcessEnv => ({
  PATH: network === null ? process.env['PATH'] : SYSTEM_PATH,
  HOME: home,
  [MACHINE_VARIABLE]: home,
  // Machines of the same program start faster when they share compiled code.
  NODE_COMPILE_CACHE: join(dirname(home), 'compile-cache')
})

async function freePort(address: string): Promise<number> {
  const server = createServer().listen(0, address)
  await once(server, 'listening')
  const { port } = server.address() as { readonly port: number }
  server.close()
  await once(server, 'close')
  return port
}

/** Kill all processes of a machine, like a power failure. Resolves when none is left. */
export async function killProcesses(home: string): Promise<void> {
  const endMs = performance.now() + KILL_MS
  const killed = new Set<number>() // A process that is about to end has no variables any more.
  /** The network namespaces of the machine. Their files stay open, so that the kernel cannot reuse their numbers. */
  const networks = new Map<string, number>()
  try {
    for (;;) {
      for (const pid of processesOf(home, networks)) {
        const problem = sendSignal(pid, 'SIGKILL')
        if (problem !== '') throw new Error(`process ${pid} of ${home}: ${problem}`)
        killed.add(pid)
      }
      const left = [...killed].filter(pid => statOf(pid) !== null)
      if (left.length === 0) return
      if (performance.now() > endMs) throw new Error(`processes of ${home} cannot be killed: ${left.join(', ')}`)
      await delay(POLL_MS)
    }
  } finally {
    for (const file of networks.values()) closeSync(file)
  }
}

/**
 * The processes of a machine: those with its variables, those in its network namespace, and their descendants, which
 * may hide their variables as sshd does.
 */
function processesOf(home: string, networks: Map<string, number>): readonly number[] {
  const children = new Map<number, number[]>()
  const living = processIds().filter(pid => pid > 1 && statOf(pid) !== null)
  const marked = living.filter(pid => isMarked(pid, home))
  const own = readIfAny(join(home, NETWORK_FILE))?.trim() ?? ''
  for (const pid of marked) if (networkIdOf(pid) === own) openNetwork(pid, own, networks)
  for (const pid of living) {
    const parent = statOf(pid)?.parent ?? 0
    children.set(parent, [...(children.get(parent) ?? []), pid])
  }
  const all = new Set([...marked, ...living.filter(pid => networks.has(networkIdOf(pid)))])
  for (const pid of all) for (const child of children.get(pid) ?? []) all.add(child) // Sets also visit what is added.
  return [...all]
}

function openNetwork(pid: number, id: string, networks: Map<string, number>): void {
  if (id === '' || networks.has(id)) return
  try {
    networks.set(id, openSync(`/proc/${pid}/ns/net`, 'r'))
  } catch {
    /* It has ended. */
  }
}

/** Names the network namespace of a process; empty when it has ended. */
function networkIdOf(pid: number): string {
  try {
    return readlinkSync(`/proc/${pid}/ns/net`)
  } catch {
    return ''
  }
}

const isMarked = (pid: number, home: string): boolean =>
  environmentOf(pid).some(
    text => text === `${MACHINE_VARIABLE}=${home}` || text.startsWith(`${PROGRAM_VARIABLE}=${home}/`)
  )
