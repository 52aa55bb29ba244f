/** Checks the NBD server of another QEMU process. See "Fixed newstyle negotiation" in the NBD protocol. */
import { once } from 'node:events'
import { connect } from 'node:net'

const GREETING = 'NBDMAGIC'
const ANSWER_MS = 5_000

/**
 * A guest stands still while its QEMU connects to disks, so this process tries first.
 *
 * @throws when no such server answers
 */
export async function checkDiskServer (host: string, port: number): Promise<void> {
  const socket = connect({ host, port })
  try {
    const [greeting] = await once(socket, 'data', { signal: AbortSignal.timeout(ANSWER_MS) }) as [Buffer]
    if (greeting.toString('latin1', 0, GREETING.length) !== GREETING) throw new Error('something else answers there')
  } catch (error) {
    const { name, message } = error as Error
    throw new Error(`cannot send disks to ${host}, port ${port}: ${name === 'AbortError' ? 'no answer' : message}`)
  } finally { socket.destroy() }
}
