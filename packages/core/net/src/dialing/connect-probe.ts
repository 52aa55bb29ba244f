/**
 * The connect probe finds out whether the process of a peer has ended: if it has, its host refuses TCP connections.
 *
 * A host that is down, or behind a firewall that drops packets, does not respond, which proves nothing.
 */
import { connect } from 'node:net'
import { toMultiaddr } from '../addresses.ts'
import { NET_LIMITS } from '../limits.ts'

export type ProbeResult = 'accepted' | 'refused' | 'no-response'

/** @returns `accepted` if one address accepts, `refused` if all refuse, else `no-response` */
export async function probeAddresses(addresses: readonly string[]): Promise<ProbeResult> {
  const results = await Promise.all(addresses.map(probeAddress))
  if (results.includes('accepted')) return 'accepted'
  return results.length > 0 && results.every(result => result === 'refused') ? 'refused' : 'no-response'
}

async function probeAddress(address: string): Promise<ProbeResult> {
  const [host, port] = toMultiaddr(address).getComponents()
  if (host?.value === undefined || port?.value === undefined || port.name !== 'tcp') return 'no-response'
  const socket = connect({ host: host.value, port: Number(port.value), timeout: NET_LIMITS.probeTimeoutMs })
  const { promise, resolve } = Promise.withResolvers<ProbeResult>()
  socket.once('connect', () => resolve('accepted'))
  // After a pause of this process the timer comes before events that have happened in time: handle these first.
  socket.once('timeout', () => setImmediate(resolve, 'no-response'))
  socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED' ? 'refused' : 'no-response'))
  const result = await promise
  socket.destroy()
  return result
}
