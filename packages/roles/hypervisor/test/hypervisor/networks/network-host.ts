/**
 * A host with a network namespace of its own, for networks.test.ts: a node, a guest or the outside. It does what the
 * test asks it for, and its namespace ends with it.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync, mkdirSync, realpathSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { dirname } from 'node:path'
import type { NetworkState, NodeNetworks } from '../../../src/hypervisor/networks/node-networks.ts'
import type { ChosenServers, NameRecord } from '../../../src/hypervisor/networks/resolver/scopes.ts'
import type { PublishedVm } from '../../../src/shared/vm.ts'

const PORT = 7_000

/** As it can be sent to this process. */
export type HostState = Pick<NetworkState, 'cluster' | 'self' | 'networks' | 'networkNodes'> &
  Partial<Pick<NetworkState, 'hasResolvers' | 'forwards' | 'besideNat' | 'transferPort'>> & {
    readonly names?: readonly NameRecord[]
    readonly dns?: ChosenServers
  }

let state: HostState = { cluster: 'C', self: '', networks: [], networkNodes: [] }
let present: NodeNetworks | null = null
/** Only nodes need it, and to load it takes most of their start. */
async function networks(): Promise<NodeNetworks> {
  const { NodeNetworks } = await import('../../../src/hypervisor/networks/node-networks.ts')
  present ??= new NodeNetworks(() => ({
    hasResolvers: false,
    forwards: [],
    transferPort: 0,
    ...state,
    names: () => state.names ?? [],
    dns: () => state.dns ?? {}
  }))
  return present
}
const socket = createSocket('udp4')
const answers = new Map<string, (from: string) => void>()

/** Answers each question with the address that it came from. */
socket
  .on('message', (message, { address, port }) => {
    const [kind = '', id = '', from = ''] = String(message).split(' ')
    if (kind === 'answer') answers.get(id)?.(from)
    else socket.send(`answer ${id} ${address}`, port, address, () => {})
  })
  .on('error', () => {})

let last = 0
const calls = {
  /** Run a command for each line, such as `link set lo up`. */
  ip: async (lines: string) => execFileSync('ip', ['-batch', '-'], { input: lines, encoding: 'utf8' }),
  nft: async () => execFileSync('nft', ['list', 'ruleset'], { encoding: 'utf8' }),
  links: async () => execFileSync('ip', ['-brief', 'link'], { encoding: 'utf8' }),
  update: async (next: HostState) => {
    state = next
    await (await networks()).update()
  },
  /** Remove all rules, as a restart of a firewall does, and look after the networks as every 30 seconds. */
  repair: async () => {
    execFileSync('nft', ['flush', 'ruleset'])
    await (await networks()).update(true)
  },
  check: async () => await (await networks()).update(true),
  /** Forget everything, as a new process of the role does. */
  restart: async () => {
    present = null
    await (await networks()).update(true)
  },
  publicKey: async () => (await networks()).publicKey,
  tunnelFailure: async () => (await networks()).tunnel.failure,
  tunnelAddressOf: async (node: string) => (await networks()).tunnelAddressOf(node),
  admitTransfers: async () => await (await networks()).admitTransfers(),
  /** Take TCP connections at a port of all addresses. */
  listen: async (port: number) => {
    await once(createServer(one => one.destroy()).listen(port, '::'), 'listening')
  },
  /** @returns `open`, `silent`, or the code of the error */
  connect: async (host: string, port: number, timeout: number): Promise<string | undefined> => {
    const client = connect({ host, port, timeout })
    return await new Promise<string | undefined>(resolve => {
      client
        .on('connect', () => resolve('open'))
        .on('timeout', () => resolve('silent'))
        .on('error', ({ code }: NodeJS.ErrnoException) => resolve(code))
    }).finally(() => client.destroy())
  },
  failures: async () => Object.fromEntries((await networks()).failures),
  isUnfiltered: async () => (await networks()).forwarding.isUnfiltered,
  setPath: async (path: string) => {
    process.env['PATH'] = path
  },
  /** @returns what a command prints, also if it fails */
  shell: async (line: string) => spawnSync('sh', ['-c', line], { encoding: 'utf8' }).stdout,
  /** Send one datagram, given in hexadecimal digits. */
  send: async (address: string, port: number, digits: string) =>
    await new Promise<void>(resolve => socket.send(Buffer.from(digits, 'hex'), port, address, () => resolve())),
  leave: async () => await (await networks()).leave(),
  attach: async (vm: PublishedVm, device: 'tap' | 'veth') => await (await networks()).attach(vm, device),
  announce: async (vm: PublishedVm) => await (await networks()).announce(vm),
  detach: async (vm: PublishedVm) => await (await networks()).detach(vm),
  keepOnly: async (vms: readonly string[]) => await (await networks()).keepOnly(() => vms),
  /** Continue as a user without rights. */
  dropRights: async () => process.setuid?.('nobody'),
  /** Ask another host until it answers, or so often. @returns as whom it saw this one; null if it did not answer */
  ask: async (address: string, attempts = 100, port = PORT): Promise<string | null> => {
    const id = `${process.pid}-${++last}`
    return await new Promise(resolve => {
      const send = (): void => {
        if (attempts-- > 0) return socket.send(`question ${id}`, port, address, () => {})
        end(null)
      }
      const end = (from: string | null): void => {
        clearInterval(timer)
        answers.delete(id)
        resolve(from)
      }
      const timer = setInterval(send, 20)
      answers.set(id, end)
      send()
    })
  }
}
export type HostCalls = typeof calls

process.on('message', ({ id, name, given }: { id: number; name: keyof HostCalls; given: readonly unknown[] }) => {
  const call = calls[name] as (...given: readonly unknown[]) => Promise<unknown>
  call(...given).then(
    result => process.send?.({ id, result }),
    (error: Error) => process.send?.({ id, error: error.message })
  )
})
process.on('disconnect', () => process.exit())
// It has a /run of its own, and never asks the name servers of the machine.
const resolvConf = realpathSync('/etc/resolv.conf')
execFileSync('mount', ['--no-mtab', '-t', 'tmpfs', 'none', '/run'])
mkdirSync(dirname(resolvConf), { recursive: true })
writeFileSync('/run/resolv.conf', '')
if (existsSync(resolvConf)) execFileSync('mount', ['--no-mtab', '--bind', '/run/resolv.conf', resolvConf])
execFileSync('ip', ['link', 'set', 'lo', 'up'])
// A system with IPv6 sends something as soon as it has a link, and would be found by that.
writeFileSync('/proc/sys/net/ipv6/conf/default/disable_ipv6', '1')
socket.bind(PORT, () => process.send?.({ id: 0 }))
