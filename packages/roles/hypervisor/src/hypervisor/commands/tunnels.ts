/**
 * How an ask offers a tunnel, and serves it once the agent has connected.
 * See packages/sdk/system/src/tunnel/README.md.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'
import { claimantOfAsk, SharedLimit } from '@hivemind/contracts'
import { type AskContext, incomplete } from '@hivemind/role'
import { socketOf, Tunnel, type TunnelOffer } from '@hivemind/system/tunnel'

/** Time for the agent of the client to reach this node. */
const OFFER_MS = 20_000
/** Local connections that have not shown the ticket yet. */
const STRANGERS_MAX = 8

/** Its result or its error reaches the client. It must end its work when the signal of the tunnel is aborted. */
type Serve = (tunnel: Tunnel) => Promise<unknown>

/** Tunnels and open offers. Each may hold a window of unread bytes. */
const open = new SharedLimit({ unit: 'connections of exec, run, cp and forward', all: 64, each: 20, bindsRoot: true })

/**
 * @param serve - never called if the client does not come, so the ask itself must start nothing
 * @returns the answer of the ask
 */
export async function offerTunnel(
  { caller, signal }: Pick<AskContext<unknown>, 'caller' | 'signal'>,
  serve: Serve
): Promise<TunnelOffer> {
  const release = open.take(claimantOfAsk(caller), 'this node')
  const ticket = randomBytes(32).toString('hex')
  const server = createServer().listen(socketOf(ticket)).unref()
  void acceptHolder(server, Buffer.from(ticket))
    .then(async socket => {
      if (socket !== null) await run(new Tunnel(socket, 'the client'), serve, signal)
    })
    .finally(release)
  await once(server, 'listening')
  return { ticket }
}

/** @returns the first connection that begins with the ticket; null if none comes in time */
async function acceptHolder(server: Server, ticket: Buffer): Promise<Socket | null> {
  const { promise, resolve } = Promise.withResolvers<Socket | null>()
  const timer = setTimeout(resolve, OFFER_MS, null).unref()
  const sockets = new Set<Socket>()
  server.maxConnections = STRANGERS_MAX
  server
    .on('error', () => resolve(null))
    .on('connection', socket => {
      const check = (): void => {
        const shown = socket.read(ticket.length) as Buffer | null
        if (shown === null) return
        socket.off('readable', check)
        if (shown.length === ticket.length && timingSafeEqual(shown, ticket)) resolve(socket)
        else socket.destroy()
      }
      sockets.add(
        socket
          .on('readable', check)
          .on('error', () => {})
          .on('close', () => sockets.delete(socket))
      )
    })
  const holder = await promise
  clearTimeout(timer)
  server.close()
  for (const socket of sockets) if (socket !== holder) socket.destroy()
  return holder
}

/** Resolves when the tunnel has closed, and never rejects. */
async function run(tunnel: Tunnel, serve: Serve, revoked: AbortSignal): Promise<void> {
  if (revoked.aborted) return tunnel.close()
  const closed = once(tunnel.signal, 'abort')
  revoked.addEventListener('abort', () => tunnel.close(), { signal: tunnel.signal })
  tunnel.stderr.resume() // No client writes to this lane, but a modified one could fill a second window.
  try {
    await tunnel.finish(await serve(tunnel))
  } catch (error) {
    const { message, details = incomplete(message).details } = error as ReturnType<typeof incomplete>
    tunnel.fail(details)
  }
  await closed
}
