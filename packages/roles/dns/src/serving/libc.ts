/**
 * Functions of the C library to receive and send many datagrams with one system call. Only workers load this file.
 *
 * It uses koffi, on Linux on x64 and arm64 with glibc or musl, where all constants and structures below are the same. A
 * call costs 0.3 µs, and a batch needs two. Source: recvmmsg(2), sendmmsg(2), sched_yield(2), ip(7), ipv6(7).
 */
import { getSystemErrorName } from 'node:util'
import { isAnyAddress } from '../addresses.ts'
import { addressRdata } from '../wire/rdata.ts'

const NET = { inet: 2, inet6: 10, datagram: 2, nonBlocking: 0x800, closeOnExec: 0x8_0000 } as const
/** Level and name of socket options. */
const OPTION = {
  receiveBytes: [1, 8],
  reusePort: [1, 15],
  receivedAddress4: [0, 8],
  receivedAddress6: [41, 49]
} as const
/** MSG_DONTWAIT, and MSG_NOSIGNAL for sending. */
const FLAGS = { receive: 0x40, send: 0x4040 } as const
export const ADDRESS_BYTES_MAX = 28
const IN_BYTES = 16

/** Receive buffer of the socket. */
const RECEIVE_BYTES = 4 * 1024 * 1024

/** Memory addresses are numbers, since those of a process are below 2^47. */
export interface Libc {
  readonly addressOf: (memory: ArrayBuffer) => number
  /**
   * @param headers - address of `count` structures `mmsghdr`
   * @returns how many were received, or a negative error number
   */
  readonly receive: (socket: number, headers: number, count: number) => number
  /** @returns how many were sent, or a negative error number */
  readonly send: (socket: number, headers: number, count: number) => number
  /** Open a UDP socket. @throws {Error} with the same code as an error of `node:dgram` */
  readonly open: (host: string, port: number, shared: boolean) => number
  readonly close: (socket: number) => void
  /** Let other threads that wait for this core run first. */
  readonly yieldProcessor: () => void
  /** Port of a socket. */
  readonly portOf: (socket: number) => number
  /** Call back whenever the socket is readable. @returns a function that stops it */
  readonly onReadable: (socket: number, call: (status: number) => void) => () => void
}

/** @returns the functions, or why they are not available on this computer */
export async function loadLibc(): Promise<Libc | string> {
  const { platform, arch } = process
  if (platform !== 'linux' || (arch !== 'x64' && arch !== 'arm64'))
    return `batching needs Linux on x64 or arm64, but this is ${platform} on ${arch}`
  try {
    return bindLibc((await import('koffi')).default)
  } catch (error) {
    return `the C library cannot be called: ${(error instanceof Error ? error.message : String(error)).slice(0, 300)}`
  }
}

type Koffi = typeof import('koffi').default

function bindLibc(koffi: Koffi): Libc {
  const library = koffi.load(null)
  const receive = library.func(
    'int recvmmsg(int socket, uintptr_t headers, unsigned int count, int flags, uintptr_t wait)'
  )
  const yieldProcessor = library.func('int sched_yield()')
  const send = library.func('int sendmmsg(int socket, uintptr_t headers, unsigned int count, int flags)')
  const orError = (result: number): number => (result < 0 ? -koffi.errno() : result)
  return {
    addressOf: memory => Number(koffi.address(memory)),
    receive: (socket, headers, count) => orError(receive(socket, headers, count, FLAGS.receive, 0)),
    send: (socket, headers, count) => orError(send(socket, headers, count, FLAGS.send)),
    yieldProcessor: () => {
      yieldProcessor()
    },
    ...sockets(koffi, library),
    onReadable(socket, call) {
      const polling = koffi.node.poll(socket, { readable: true }, call as (status: unknown) => void)
      return () => polling.close()
    }
  }
}

function sockets(koffi: Koffi, library: ReturnType<Koffi['load']>): Pick<Libc, 'open' | 'close' | 'portOf'> {
  const socket = library.func('int socket(int family, int type, int protocol)')
  const bind = library.func('int bind(int socket, const void *address, unsigned int bytes)')
  const getsockname = library.func('int getsockname(int socket, _Out_ void *address, _Inout_ unsigned int *bytes)')
  const setsockopt = library.func(
    'int setsockopt(int socket, int level, int name, const void *value, unsigned int bytes)'
  )
  const close = library.func('int close(int socket)')
  const checked = (call: string, result: number): number => {
    if (result >= 0) return result
    const code = getSystemErrorName(-koffi.errno())
    throw Object.assign(new Error(`${call} ${code}`), { code, syscall: call })
  }
  const set = (of: number, [level, name]: readonly [level: number, name: number], value: number): number =>
    setsockopt(of, level, name, new Int32Array([value]), 4)
  return {
    open(host, port, shared) {
      const type = NET.datagram | NET.nonBlocking | NET.closeOnExec
      const opened = checked('socket', socket(host.includes(':') ? NET.inet6 : NET.inet, type, 0))
      try {
        set(opened, OPTION.receiveBytes, RECEIVE_BYTES) // The kernel may allow less.
        if (shared) checked('setsockopt', set(opened, OPTION.reusePort, 1))
        const receivedAddress = host.includes(':') ? OPTION.receivedAddress6 : OPTION.receivedAddress4
        if (isAnyAddress(host)) checked('setsockopt', set(opened, receivedAddress, 1))
        const address = socketAddress(host, port)
        checked('bind', bind(opened, address, address.length))
        return opened
      } catch (error) {
        close(opened)
        throw error
      }
    },
    close(of) {
      close(of)
    },
    portOf(of) {
      const address = Buffer.alloc(ADDRESS_BYTES_MAX)
      checked('getsockname', getsockname(of, address, [address.length]))
      return address.readUInt16BE(2)
    }
  }
}

/** `struct sockaddr_in` or `sockaddr_in6`. */
export function socketAddress(host: string, port: number): Buffer {
  const six = host.includes(':')
  const bytes = Buffer.alloc(six ? ADDRESS_BYTES_MAX : IN_BYTES)
  bytes.writeUInt16LE(six ? NET.inet6 : NET.inet, 0)
  bytes.writeUInt16BE(port, 2)
  bytes.write(addressRdata(host), six ? 8 : 4, 'latin1')
  return bytes
}
