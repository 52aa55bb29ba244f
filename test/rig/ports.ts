/**
 * Ports on 127.0.0.1 for tests, each given once.
 *
 * They are below the ephemeral ports, because a connection could otherwise take the port of an agent that is down for a
 * moment, and apart from the ports of test files that run at the same time.
 */
import { connect, createServer } from 'node:net'

/** So many workers of the runner may start real agents. `TAP_JOB_ID` numbers them, and each has a range of ports. */
export const SCENARIOS_AT_ONCE = 4

const FIRST = 10_000
const END = 30_000
export const RANGE_SIZE = Math.floor((END - FIRST) / SCENARIOS_AT_ONCE)

const first = FIRST + (Number(process.env['TAP_JOB_ID'] ?? 0) % SCENARIOS_AT_ONCE) * RANGE_SIZE
let next = process.pid % RANGE_SIZE // An earlier run of this file may still use some ports.

/** A free port. @param count - size of the range whose first port is returned */
export async function freePort(count = 1): Promise<number> {
  while (true) {
    if (next + count > RANGE_SIZE) next = 0
    const port = first + next
    next += count
    const free = await Promise.all(Array.from({ length: count }, (_, at) => isFree(port + at)))
    if (free.every(yes => yes)) return port
  }
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer()
  const listens = await new Promise<boolean>(resolve => {
    server.once('error', () => resolve(false)).listen(port, '127.0.0.1', () => resolve(true))
  })
  if (listens) await new Promise(resolve => server.close(resolve))
  return listens
}

/** Whether an address accepts connections. */
export const isServed = (address: string): Promise<boolean> =>
  new Promise(resolve => {
    const [host = '', port = ''] = address.split(':')
    const socket = connect({ host, port: Number(port), timeout: 1_000 })
    const finish = (isOpen: boolean): void => {
      socket.destroy()
      resolve(isOpen)
    }
    // Without a timely answer the port is open, but its process does nothing.
    socket
      .once('connect', () => finish(true))
      .once('timeout', () => finish(true))
      .once('error', () => finish(false))
  })
