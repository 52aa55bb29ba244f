/**
 * Three nodes with a network of their own each, which run virtual machines and containers that answer on the network.
 *
 * Creates network namespaces as root; starts agents, QEMU and runc.
 */
import { execFile } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { lacksForGuests } from '../../../packages/roles/hypervisor/test/support/guest-image.ts'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { type Cleanup, unavailable } from '../cleanup.ts'
import { type AgentPlace, expectOk, Fleet, until } from '../fleet.ts'
import { Network } from '../hosts/network.ts'

const run = promisify(execFile)

export const HOSTS = ['a', 'b', 'c'] as const
/** An emulated guest on a busy machine needs a while. */
const ANSWER_MS = 300_000

export const guestsUnavailable = (): string | false =>
  unavailable('ip', 'nft', 'nsenter', 'busybox', 'curl', 'runc', 'conmon', 'genisoimage', 'ping', 'dnsmasq') ||
  unavailable('wg', 'wireguard-go', 'nginx', 'kdig') ||
  lacksForGuests()

/** A row of `hivemind vm list`. */
export interface Guest {
  readonly name: string
  readonly state: string
  readonly node: string
  readonly address: string
  readonly problem: string
}

interface Options {
  /** The host on which this process runs. */
  readonly own?: string
  readonly placeOf?: (name: string) => AgentPlace
}

export class VmHosts {
  readonly network: Network
  readonly fleet: Fleet

  constructor(cleanup: Cleanup, { own, placeOf = () => ({}) }: Options = {}) {
    this.network = new Network(cleanup, [...HOSTS], own)
    this.fleet = new Fleet({}, name => ({
      address: this.network.address(name),
      prefix: this.network.prefix(name),
      ...placeOf(name)
    }))
    cleanup.add(() => this.network.killProcesses()) // Resolvers and tunnels outlive their agents too.
    cleanup.add(() => this.#endGuests())
  }

  /** With the network `lan`, and the images `demo` for virtual machines and `box` for containers. */
  async start(): Promise<void> {
    await this.fleet.voters(HOSTS.length)
    await this.hivemind('role', 'enable', 'hypervisor', '--on', HOSTS.join(), '--config', '{"reservedMiB":0}')
    // With a name server that does not exist, instead of those of this machine.
    await this.hivemind('network', 'add', 'lan', '10.20.0.0/24', '--dns', '198.18.0.53')
    await this.hivemind('image', 'import', 'demo', '--demo')
    const image = join(this.fleet.directory, 'box.tar')
    writeFileSync(
      image,
      dockerArchive({ Cmd: ['/bin/busybox', 'httpd', '-f', '-p', '80', '-h', '/srv'] }, [
        [
          { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
          { type: 'file', name: 'srv/index.html', text: 'hello from a container' }
        ]
      ])
    )
    await this.hivemind('image', 'import', 'box', image)
  }

  /** Run a command on the first node that works. */
  async hivemind(...words: readonly string[]): Promise<string> {
    const name = [...this.fleet.agents.values()].find(({ pid }) => pid !== 0)?.name ?? 'a'
    return expectOk(await this.fleet.run(name, [...words, '--timeout', '60s'])).stdout
  }

  /** @throws when it is not listed */
  async guest(name: string): Promise<Guest> {
    const { item } = JSON.parse(await this.hivemind('vm', 'list', '--name', name, '-o', 'json')) as {
      readonly item: readonly Guest[]
    }
    const [found] = item
    if (found === undefined) throw new Error(`${name} is not listed`)
    return found
  }

  /** Ask a guest from a node, with POST if there is a body. */
  async ask(host: string, address: string, body?: string): Promise<string> {
    // A POST cannot be repeated, so it must outlast a stall of the emulated guest.
    const more = body === undefined ? ['--max-time', '5'] : ['--max-time', '60', '--data', body]
    const [command = '', ...rest] = [...this.network.prefix(host), 'curl', '-sf', ...more]
    return (await run(command, [...rest, `http://${address}/`])).stdout
  }

  async answer(host: string, address: string, text: RegExp): Promise<string> {
    return await until(
      `${address} to answer ${text} to ${host}`,
      async () => {
        const found = await this.ask(host, address)
        return text.test(found) && found
      },
      ANSWER_MS
    ).catch(async (error: Error) => {
      throw new Error(`${error.message}\n${await this.#describe()}`, { cause: error.cause })
    })
  }

  /** What tells why a guest does not answer. */
  async #describe(): Promise<string> {
    const devices = 'ip -details link; ip -brief address; ip route; ip neighbour; bridge fdb; nft list ruleset'
    const parts = HOSTS.map(async host => {
      const [command = '', ...rest] = [...this.network.prefix(host), 'sh', '-c', devices]
      return `${host}:\n${(await run(command, rest)).stdout}`
    })
    const all = await Promise.allSettled([this.hivemind('vm', 'list'), this.hivemind('network', 'list'), ...parts])
    return all.map(one => (one.status === 'fulfilled' ? one.value : String(one.reason))).join('\n')
  }

  /** Processes of QEMU and runc for guests, by pid. */
  processes(): readonly number[] {
    return readdirSync('/proc')
      .map(Number)
      .filter(pid => {
        try {
          const [program = '', ...words] = readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0')
          return (
            /(^|\/)(qemu-system-\w+|conmon)$/.test(program) &&
            words.some(word => word.includes(`${this.fleet.directory}/`))
          )
        } catch {
          return false
        }
      })
  }

  /** They outlive their agents. */
  #endGuests(): void {
    for (const pid of this.processes())
      try {
        process.kill(pid, 'SIGKILL')
      } catch {
        /* It has ended. */
      }
  }
}
