/**
 * Gives each `role dev` on this machine a number, which decides its directory and the port of its inspector. Looking
 * for a free port would not do: the role of another one frees its port at each reload.
 */
import { once } from 'node:events'
import { createServer, type ListenOptions, type Server } from 'node:net'
import { HivemindError } from '@hivemind/base'
import { errorOf } from '@hivemind/command'

/** Debuggers look there by default. */
const FIRST_INSPECTOR_PORT = 9_229
const SLOTS = 32

export interface Slot {
  /** `role`, `role-2` and so on. */
  readonly name: string
  /** Null without an inspector. */
  readonly inspectorPort: number | null
  readonly release: () => void
}

/** @throws {HivemindError} HIVE_CLI_LAB_RUNS */
export async function takeSlot(inspects: boolean): Promise<Slot> {
  for (let at = 0; at < SLOTS; at++) {
    // The kernel frees an abstract socket with its process, however that ends (unix(7)).
    const lock = await listenIfFree({ path: `\0hivemind-role-dev-${at}` })
    if (lock === null) continue
    const inspectorPort = inspects ? FIRST_INSPECTOR_PORT + at : null
    if (inspectorPort === null || (await isFree(inspectorPort)))
      return { name: at === 0 ? 'role' : `role-${at + 1}`, inspectorPort, release: () => lock.close() }
    lock.close()
  }
  const message =
    `${SLOTS} instances of hivemind role dev are running on this ` +
    `machine${inspects ? ', or their ports are in use' : ''}`
  throw new HivemindError(errorOf('HIVE_CLI_LAB_RUNS', message, { hint: 'Stop one with Ctrl-C.' }))
}

async function isFree(port: number): Promise<boolean> {
  const server = await listenIfFree({ host: '127.0.0.1', port })
  if (server !== null) await once(server.close(), 'close')
  return server !== null
}

async function listenIfFree(options: ListenOptions): Promise<Server | null> {
  const server = createServer(socket => socket.destroy()).listen(options)
  try {
    await once(server, 'listening')
    return server
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null
    throw error
  }
}
