/** The last hop of a tunnel, from an agent to a role on its node, and how agents pass on its bytes. */
import { connect } from 'node:net'
import { type Duplex, finished } from 'node:stream'
import { socketOf } from '@hivemind/system/tunnel'

/** Only the role that has issued a ticket listens for it, so the connection for any other ticket fails. */
export function connectToRole(ticket: string): Duplex {
  const socket = connect(socketOf(ticket))
  socket.write(ticket)
  return socket
}

/**
 * Copy in both directions, as fast as each side reads, until one side ends. Half-closes travel inside of the tunnel.
 */
export function relay(one: Duplex, other: Duplex): void {
  const close = (): void => {
    for (const side of [one, other]) side.destroy()
  }
  for (const side of [one, other]) finished(side, { writable: false }, close)
  one.pipe(other).pipe(one)
}
