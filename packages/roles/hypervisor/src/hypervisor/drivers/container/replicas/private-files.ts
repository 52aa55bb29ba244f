/**
 * The secret of a replica on its node. Its files, and the configuration of runc with its environment, are in a tmpfs
 * that is made for each start, and goes when the container ends.
 */
import { chmodSync, chownSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type PrivatePart, privatePart } from '@hivemind/contracts'
import { run } from '@hivemind/system'
import { type BindMount, mountsOf } from '../../../volumes/container-mounts.ts'
import type { Guest } from '../../driver.ts'

/** A secret has 64 KiB, and can be at 32 paths. */
const OPTIONS = 'size=4m,mode=700,nosuid,nodev'

export interface PrivateFiles {
  readonly directory: string
  readonly environment: PrivatePart['environment']
  readonly binds: readonly BindMount[]
}

/** @returns null for a guest without a secret */
export async function mountPrivate (guest: Guest): Promise<PrivateFiles | null> {
  const { secret, vm: { replica } } = guest
  if (secret === undefined) return null
  const { environment, secrets } = readPrivate(secret)
  const directory = join(mountsOf(guest), 'private')
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  const mount = async (options: string) => await run('mount', ['-t', 'tmpfs', '-o', options, 'tmpfs', directory])
  await mount(`${OPTIONS},noswap`).catch(async () => await mount(OPTIONS)) // Since Linux 6.4.
  const binds = (replica?.secrets ?? []).map(({ name, path, mode, uid, gid }, at) => {
    const content = Object.hasOwn(secrets, name) ? secrets[name] : undefined
    if (content === undefined) throw new Error(`its secret has no file ${name}`)
    const source = join(directory, `file-${at}`)
    writeFileSync(source, Buffer.from(content, 'base64'))
    chownSync(source, uid, gid)
    chmodSync(source, mode)
    return { source, path, readOnly: true }
  })
  return { directory, environment, binds }
}

/** The errors of parsers quote their input. */
function readPrivate (secret: string): PrivatePart {
  try { return privatePart.parse(JSON.parse(secret)) } catch {
    throw new Error('its secret is not the environment and files of a replica; apply its application again')
  }
}
