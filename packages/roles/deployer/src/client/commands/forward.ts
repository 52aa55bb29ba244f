/**
 * `hivemind app forward`: a port of this machine's loopback leads to a replica. Each connection finds its replica
 * anew and has a tunnel of its own, so the command outlasts a release, and a slow connection delays no other.
 */
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { EXIT, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, usageError } from '@hivemind/command'
import { printable } from '@hivemind/command/output'
import { openTunnel } from '@hivemind/command/roles'
import { DEPLOYER } from '@hivemind/contracts'
import type { Tunnel } from '@hivemind/system/tunnel'
import { askDeployer } from '../cluster/requests.ts'

const LOOPBACK = '127.0.0.1'
const PORT_MAX = 65_535

interface Target {
  readonly name: string
  readonly service: string
  readonly replica: string | undefined
  readonly port: number
}

export const appForward = defineCommand({
  name: 'app forward',
  role: DEPLOYER,
  permission: shippedPermission('hypervisor', 'forward'),
  about: 'Forward a local port to a service (port-forward), until Ctrl-C.',
  details:
    `It listens only on ${LOOPBACK}, where every user of this machine can connect. The service need not publish the ` +
    'port; connections appear to come from its own container.',
  examples: ['hivemind app forward shop db 5432', 'hivemind app forward shop db 15432:5432'],
  operands: [
    { name: 'NAME', about: 'Name of the application.' },
    { name: 'SERVICE', about: 'Name of the service.' },
    {
      name: 'PORT',
      about: 'TCP port of the service. Use LOCAL:PORT for a different local port, or 0:PORT for any free one.'
    }
  ],
  options: {
    replica: { kind: 'text', value: 'NAME', about: 'Name of the replica; defaults to the first serving replica.' }
  },
  async run({ operands: [name = '', service = '', ports = ''], options: { replica } }, context) {
    const { local, port } = parsePorts(ports)
    const target = { name, service, replica, port }
    await probe(context, target)
    const server = await listen(local, port)
    const address = `${LOOPBACK}:${(server.address() as AddressInfo).port}`
    context.output.show({
      kind: 'ApplicationForward',
      item: { app: name, service, port, address },
      text: () => `${address} forwards to port ${port} of ${service}. Press Ctrl-C to stop.`
    })
    await serve(context, server, target)
    return EXIT.ok
  }
})

function parsePorts(text: string): { readonly local: number; readonly port: number } {
  const [, first, second] = /^(?:(\d+):)?(\d+)$/.exec(text) ?? []
  const local = Number(first ?? second)
  const port = Number(second)
  if (port >= 1 && port <= PORT_MAX && local <= PORT_MAX) return { local, port }
  throw usageError(
    `"${text}": expected PORT or LOCAL:PORT, with ports from 1 to ${PORT_MAX}`,
    'For example: 15432:5432'
  )
}

async function connect(context: Context, { port, ...service }: Target, probe = false): Promise<Tunnel> {
  const { on, vm } = await askDeployer<{ on: string; vm: string }>(context, 'app-locate', service, { reads: true })
  return await openTunnel(context, { role: 'hypervisor', ask: 'forward', on, input: { vm, port, probe } })
}

/** A missing right or a wrong port ends the command at once, and not in another program's error. */
async function probe(context: Context, target: Target): Promise<void> {
  try {
    await (await connect(context, target, true)).result
  } catch (error) {
    if (!(error instanceof HivemindError)) throw error
    throw new HivemindError({ ...error.details, changed: 'no' }, { cause: error })
  }
}

async function listen(local: number, port: number): Promise<Server> {
  const server = createServer({ allowHalfOpen: true, noDelay: true }).listen(local, LOOPBACK)
  await once(server, 'listening').catch(({ code }: NodeJS.ErrnoException) => {
    throw usageError(
      `cannot listen on ${LOOPBACK}:${local}: ${code}`,
      `Choose another local port, or a free one: 0:${port}`
    )
  })
  return server
}

/** Resolves on Ctrl-C. @throws when the caller has lost its right; any other error ends only its connection */
async function serve(context: Context, server: Server, target: Target): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>()
  const {
    io: { stop },
    progress
  } = context
  const sockets = new Set<Socket>()
  server.on('error', reject).on('connection', socket => {
    sockets.add(socket.on('error', () => {}).on('close', () => sockets.delete(socket)))
    carry(context, socket, target).catch((error: unknown) => {
      if (socket.destroyed) return
      socket.destroy()
      if (!(error instanceof HivemindError) || error.details.exit === EXIT.permission) reject(error)
      else progress.hint(`a connection has failed: ${printable(error.message)}`)
    })
  })
  stop.addEventListener('abort', resolve)
  try {
    if (!stop.aborted) await promise
  } finally {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
}

async function carry(context: Context, socket: Socket, target: Target): Promise<void> {
  const tunnel = await connect(context, target)
  if (socket.destroyed) return tunnel.close()
  // After an orderly close, the last bytes may still be on their way to the replica.
  socket.once('close', hasFailed => {
    if (hasFailed) tunnel.close()
  })
  socket.pipe(tunnel.data).pipe(socket)
  await tunnel.result
}
