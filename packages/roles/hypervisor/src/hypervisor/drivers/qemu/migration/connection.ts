/**
 * The connection between the two QEMU processes of a live migration: its key, its ports, and a check of the NBD server.
 *
 * QEMU cannot report which port the kernel gave it, so we look for a free one. For the check, see "Fixed newstyle
 * negotiation" in the NBD protocol.
 */

import { getDiffieHellman } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { MIGRATION_PORTS } from '../../../../shared/exposure.ts'
import type { GuestPlace } from '../../../own-driver.ts'
import type { Qmp } from '../qmp.ts'

type Place = Pick<GuestPlace, 'directory'>

/** Name of the credentials in QEMU. */
export const CREDENTIALS = 'move-key'

const USER = 'move'
/** TLS 1.3 has a Diffie-Hellman exchange, so a key that leaks later decrypts no traffic that was recorded before. */
const PRIORITY = 'NORMAL:-VERS-ALL:+VERS-TLS1.3'

/** PKCS #3, with group 14 of RFC 3526. Without the file, QEMU stands still while it looks for a group. */
const GROUP = Buffer.concat([
  Buffer.from('308201080282010100', 'hex'),
  getDiffieHellman('modp14').getPrime(),
  Buffer.from('020102', 'hex')
])

const directoryOf = ({ directory }: Place): string => join(directory, 'move')

/** The key stays in a file during the move, because QEMU reads it for each connection. */
export async function addCredentials(
  place: Place,
  qmp: Qmp,
  key: Buffer,
  endpoint: 'client' | 'server'
): Promise<void> {
  const dir = directoryOf(place)
  mkdirSync(dir, { recursive: true, mode: 0o700 })
  writeFileSync(join(dir, 'keys.psk'), `${USER}:${key.toString('hex')}\n`, { mode: 0o600 })
  writeFileSync(
    join(dir, 'dh-params.pem'),
    `-----BEGIN DH PARAMETERS-----\n${GROUP.toString('base64')}\n-----END DH PARAMETERS-----\n`
  )
  await qmp.execute('object-add', {
    'qom-type': 'tls-creds-psk',
    id: CREDENTIALS,
    endpoint,
    dir,
    priority: PRIORITY,
    ...(endpoint === 'client' ? { username: USER } : {})
  })
}

/** The credentials may be gone already. */
export async function removeCredentials(place: Place, qmp: Qmp): Promise<void> {
  await qmp.execute('object-del', { id: CREDENTIALS }).catch(() => {})
  rmSync(directoryOf(place), { recursive: true, force: true })
}

export const PORTS = { first: MIGRATION_PORTS[0], count: MIGRATION_PORTS[1] - MIGRATION_PORTS[0] + 1 } as const

/** Ports that a QEMU process is about to take. */
const promised = new Set<number>()

/**
 * @param listen - is called once: QEMU 10 refuses a second `migrate-incoming` also when the first one failed
 * @throws when all are taken, or another program was quicker
 */
export async function listenAtFreePort(listen: (port: number) => Promise<unknown>): Promise<number> {
  const first = Math.floor(Math.random() * PORTS.count)
  for (let tried = 0; tried < PORTS.count; tried++) {
    const port = PORTS.first + ((first + tried) % PORTS.count)
    if (promised.has(port)) continue
    promised.add(port)
    try {
      if (!(await isFree(port))) continue
      await listen(port)
      return port
    } finally {
      promised.delete(port)
    }
  }
  throw new Error(`the TCP ports ${PORTS.first} to ${PORTS.first + PORTS.count - 1} are all in use`)
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer(socket => socket.destroy()).listen(port)
  try {
    await once(server, 'listening')
  } catch {
    return false
  }
  await once(server.close(), 'close')
  return true
}

const GREETING = 'NBDMAGIC'
const ANSWER_MS = 5_000

/**
 * A guest stands still while its QEMU connects to disks, so this process tries first.
 *
 * @throws when no such server answers
 */
export async function checkDiskServer(host: string, port: number): Promise<void> {
  const socket = connect({ host, port })
  try {
    const [greeting] = (await once(socket, 'data', { signal: AbortSignal.timeout(ANSWER_MS) })) as [Buffer]
    if (greeting.toString('latin1', 0, GREETING.length) !== GREETING) throw new Error('something else answers there')
  } catch (error) {
    const { name, message } = error as Error
    throw new Error(`cannot send disks to ${host}, port ${port}: ${name === 'AbortError' ? 'no answer' : message}`)
  } finally {
    socket.destroy()
  }
}
