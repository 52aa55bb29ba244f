/** Whether a role can listen on a port, for `checkConfig`. */
import { once } from 'node:events'
import { createServer } from 'node:net'

/**
 * @param address - undefined for all addresses
 * @param isOurs - whether the role listens there now
 * @returns why it cannot listen there; null when it can
 */
export async function portProblem (port: number, address: string | undefined, isOurs: boolean): Promise<string | null> {
  const server = createServer()
  try {
    const listening = once(server, 'listening')
    server.listen({ port, ...address === undefined ? {} : { host: address } })
    await listening
    return null
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    return code === 'EADDRINUSE' && isOurs ? null : `cannot listen on port ${port}: ${message}`
  } finally { server.close() }
}
