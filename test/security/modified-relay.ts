/**
 * Preloaded into agents. `TEST_CUT` lists addresses on 127.0.0.1 that the agent cannot dial. With `TEST_LIES`, one that
 * runs from source answers every request for the log from its own, also those that it should pass on to a voter.
 */
import { Socket } from 'node:net'

const cutPorts = (process.env['TEST_CUT'] ?? '').split(',').map(address => address.split(':')[1])
const { connect } = Socket.prototype
Socket.prototype.connect = function (this: Socket, ...given: unknown[]): Socket {
  const [options] = given.flat() as Array<{ readonly port?: number | string } | undefined>
  if (!cutPorts.includes(String(options?.port))) return Reflect.apply(connect, this, given) as Socket
  setImmediate(() => this.destroy(Object.assign(new Error('the test cut this link'), { code: 'EHOSTUNREACH' })))
  return this
}

if (process.env['TEST_LIES'] !== undefined) {
  const { decodePull, encodePull } = await import('@hivemind/wire')
  const { LogTransfers } = await import('../../packages/node/agent/src/replication/log-transfers.ts')
  const { serve } = LogTransfers.prototype
  LogTransfers.prototype.serve = function (from, frame, stream): Promise<void> {
    const { stamp, after, chain, wantState, through } = decodePull(frame)
    return serve.call(this, from, encodePull({ stamp, after, chain, wantState, through }), stream)
  }
}
