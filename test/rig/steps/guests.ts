/**
 * Three nodes with a network of their own each, which run virtual machines and containers that answer on the network.
 *
 * Creates network namespaces as root; starts agents, QEMU and runc.
 */
import { execFile } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { commandLineOf, processIds, sendSignal } from '@hivemind/system'
import { lacksForGuests } from '../../../packages/roles/hypervisor/test/support/guest-image.ts'
import { dockerArchive } from '../../../packages/roles/hypervisor/test/support/tar-archive.ts'
import { unavailable } from '../cleanup.ts'
import { Site, type SiteOptions } from '../site.ts'
import { until } from '../until.ts'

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

interface Options extends Pick<SiteOptions, 't' | 'cleanup' | 'each' | 'timeout'> {
  /** The host on which this process runs. */
  readonly own?: string
}

/** It has no nodes until `startGuestHosts`. */
export function guestSite({ own, ...options }: Options): Site {
  const site = new Site({ timeout: '60s', ...options, network: { hosts: HOSTS, own } })
  site.cleanup.add(() => {
    for (const pid of guestProcesses(site)) sendSignal(pid, 'SIGKILL')
  })
  return site
}

/** With the network `lan`, and the images `demo` for virtual machines and `box` for containers. */
export async function startGuestHosts(site: Site): Promise<void> {
  await site.voters(HOSTS.length)
  await site.run(`role enable hypervisor --on ${HOSTS.join()} --config {"reservedMiB":0}`)
  // With a name server that does not exist, instead of those of this machine.
  await site.run('network add lan 10.20.0.0/24 --dns 198.18.0.53')
  await site.run('image import demo --demo')
  const image = dockerArchive({ Cmd: ['/bin/busybox', 'httpd', '-f', '-p', '80', '-h', '/srv'] }, [
    [
      { type: 'file', name: 'bin/busybox', text: readFileSync('/bin/busybox') },
      { type: 'file', name: 'srv/index.html', text: 'hello from a container' }
    ]
  ])
  await site.run('image import box', site.write('box.tar', image))
}

/** @throws when it is not listed */
export async function guestOf(site: Site, name: string): Promise<Guest> {
  const [found] = (await site.json<{ readonly item: readonly Guest[] }>('vm list --name', name)).item
  if (found === undefined) throw new Error(`${name} is not listed`)
  return found
}

/** Ask a guest from a node, with POST if there is a body. */
export async function askGuest(site: Site, host: string, address: string, body?: string): Promise<string> {
  // A POST cannot be repeated, so it must outlast a stall of the emulated guest.
  const more = body === undefined ? ['--max-time', '5'] : ['--max-time', '60', '--data', body]
  const [command = '', ...rest] = [...site.network.prefix(host), 'curl', '-sf', ...more]
  return (await run(command, [...rest, `http://${address}/`])).stdout
}

export async function awaitAnswer(site: Site, host: string, address: string, text: RegExp): Promise<string> {
  return await until(
    `${address} to answer ${text} to ${host}`,
    async () => {
      const found = await askGuest(site, host, address)
      return text.test(found) && found
    },
    ANSWER_MS
  ).catch(async (error: Error) => {
    throw new Error(`${error.message}\n${await describe(site)}`, { cause: error.cause })
  })
}

/** What tells why a guest does not answer. */
async function describe(site: Site): Promise<string> {
  const devices = 'ip -details link; ip -brief address; ip route; ip neighbour; bridge fdb; nft list ruleset'
  const parts = HOSTS.map(async host => {
    const [command = '', ...rest] = [...site.network.prefix(host), 'sh', '-c', devices]
    return `${host}:\n${(await run(command, rest)).stdout}`
  })
  const all = await Promise.allSettled([site.run('vm list'), site.run('network list'), ...parts])
  return all.map(one => (one.status === 'fulfilled' ? one.value : String(one.reason))).join('\n')
}

/** The pids of QEMU and conmon, which outlive their agents. */
export const guestProcesses = (site: Site): readonly number[] =>
  processIds().filter(pid => {
    const [program = '', ...words] = commandLineOf(pid)
    return /(^|\/)(qemu-system-\w+|conmon)$/.test(program) && words.some(word => word.includes(`${site.directory}/`))
  })
