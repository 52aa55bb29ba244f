/**
 * Connects to a TCP port of a container from inside of its network namespace, so it reaches no other host, and also a
 * server that listens only on the container's loopback.
 *
 * Node cannot enter a namespace. A short-lived process does, and hands the connected socket over.
 */
import { spawn } from 'node:child_process'
import { closeSync, fstatSync, openSync, statSync } from 'node:fs'
import type { Socket } from 'node:net'
import type { GuestPlace } from '../../../own-driver.ts'
import { isAlive, readRun } from '../run-record.ts'

const DIAL_MS = 20_000
const REFUSED = 3

/** It tries each address of the container, the loopback first. The socket is paused, so that no greeting is lost. */
const DIALER = `
const hosts = Object.values(os.networkInterfaces()).flat().filter(one => !one.scopeid).map(one => one.address)
function dial () {
  if (hosts.length === 0) process.exit(${REFUSED})
  const socket = net.connect(Number(process.argv[1]), hosts.shift()).pause()
  socket.on('error', dial).on('connect', () => process.send('connected', socket, () => process.disconnect()))
}
dial()`

export async function dial(place: GuestPlace, port: number, signal: AbortSignal): Promise<Socket> {
  const { promise, resolve, reject } = Promise.withResolvers<Socket>()
  const namespace = openNamespace(place)
  try {
    const child = spawn('nsenter', ['--net=/proc/self/fd/3', process.execPath, '--eval', DIALER, String(port)], {
      stdio: ['ignore', 'ignore', 'ignore', namespace, 'ipc'],
      env: { PATH: process.env['PATH'] },
      timeout: DIAL_MS
    })
    const cancel = (): void => {
      child.kill()
    }
    signal.addEventListener('abort', cancel)
    child.on('message', (_, socket) => resolve(Object.assign(socket as Socket, { allowHalfOpen: true }).setNoDelay()))
    child.on('error', reject).on('close', code => {
      signal.removeEventListener('abort', cancel)
      reject(new Error(`nothing ${code === REFUSED ? 'listens' : 'answers'} on port ${port} of ${place.vm.name}`))
    })
  } finally {
    closeSync(namespace)
  }
  return await promise
}

/** The process is checked after its namespace is open, because its pid may have gone to another one. */
function openNamespace(place: GuestPlace): number {
  const run = readRun(place)
  const stopped = `${place.vm.name} does not run`
  if (run === null || !isAlive(run)) throw new Error(stopped)
  const namespace = openSync(`/proc/${run.pid}/ns/net`, 'r')
  const isOfNode = fstatSync(namespace).ino === statSync('/proc/self/ns/net').ino
  if (isAlive(run) && !isOfNode) return namespace
  closeSync(namespace)
  throw new Error(isOfNode ? `${place.vm.name} uses the host network, whose ports are not forwarded` : stopped)
}
