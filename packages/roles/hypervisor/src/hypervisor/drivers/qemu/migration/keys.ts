/** Lets two QEMU processes encrypt what they exchange with the key of a move. */
import { getDiffieHellman } from 'node:crypto'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { GuestPlace } from '../../driver.ts'
import type { Qmp } from '../qmp.ts'

type Place = Pick<GuestPlace, 'directory'>

/** Name of the credentials in QEMU. */
export const CREDENTIALS = 'move-key'

const USER = 'move'
/** With a Diffie-Hellman exchange, so that a key that leaks later opens nothing recorded before. */
const PRIORITY = 'NORMAL:-VERS-ALL:+VERS-TLS1.3'

/** PKCS #3, with group 14 of RFC 3526. Without the file, QEMU stands still while it looks for a group. */
const GROUP = Buffer.concat([
  Buffer.from('308201080282010100', 'hex'), getDiffieHellman('modp14').getPrime(), Buffer.from('020102', 'hex')
])

const directoryOf = ({ directory }: Place): string => join(directory, 'move')

/** QEMU reads the file at each connection. */
export async function addCredentials (
  place: Place, qmp: Qmp, key: Buffer, endpoint: 'client' | 'server'
): Promise<void> {
  const dir = directoryOf(place)
  mkdirSync(dir, { recursive: true, mode: 0o700 })
  writeFileSync(join(dir, 'keys.psk'), `${USER}:${key.toString('hex')}\n`, { mode: 0o600 })
  writeFileSync(
    join(dir, 'dh-params.pem'), `-----BEGIN DH PARAMETERS-----\n${GROUP.toString('base64')}\n-----END DH PARAMETERS-----\n`
  )
  await qmp.execute('object-add', {
    'qom-type': 'tls-creds-psk', id: CREDENTIALS, endpoint, dir, priority: PRIORITY,
    ...endpoint === 'client' ? { username: USER } : {}
  })
}

/** They may be gone already. */
export async function removeCredentials (place: Place, qmp: Qmp): Promise<void> {
  await qmp.execute('object-del', { id: CREDENTIALS }).catch(() => {})
  rmSync(directoryOf(place), { recursive: true, force: true })
}
