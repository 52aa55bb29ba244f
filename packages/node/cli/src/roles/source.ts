/** Where the code of a role comes from: packs a directory or tarball, and sends it to the voters. */

import { existsSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import type { Client, Role } from '@hivemind/api'
import { formatSize, HivemindError } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { type Context, errorOf, throwIfInterrupted, usageError } from '@hivemind/command'
import type { PackedRole } from './pack-role.ts'

export type RoleSource = Role['source']

export const inPlaceOption = {
  kind: 'flag',
  about: 'Use the directory itself, which must be at the same path on every node. For development.'
} as const

export const ignorePermissionsOption = {
  kind: 'flag',
  about: 'Accept code that other accounts of this machine can change.'
} as const

export interface SourceOptions {
  readonly 'in-place': boolean
  readonly 'ignore-permissions': boolean
}

/** Bytes of a request, which are a third more in Base64. */
const PART_BYTES = 2 * 1024 * 1024
const WAIT_MS = 1_000
const TARBALL = /\.(tgz|tar|tar\.gz)$/

/** @throws {HivemindError} HIVE_CLI_USAGE if it names a tarball that does not exist */
export function namesTarball(path: string): boolean {
  if (!TARBALL.test(path)) return false
  if (!existsSync(path)) throw usageError(`there is no file ${path}`, 'Specify a tarball on this machine.')
  return !statSync(path).isDirectory()
}

/**
 * Find the source that SOURCE means, and distribute the code of a directory or tarball.
 *
 * @throws {HivemindError} HIVE_CLI_OPEN_CODE, HIVE_CLI_PACK, HIVE_ROLE_CODE; the role is as it was
 */
export async function distributeSource(
  context: Context,
  client: Client,
  text: string,
  options: SourceOptions,
  dryRun = false
): Promise<RoleSource> {
  const { 'in-place': inPlace, 'ignore-permissions': ignoresPermissions } = options
  const found = existsSync(text) ? statSync(text) : null
  const isTarball = namesTarball(text)
  if (isTarball && inPlace)
    throw usageError('a tarball cannot be used in place', 'Let the cluster deliver it, or unpack it.')
  if (!/^[./]/.test(text) && found === null) return { type: 'package', at: text }
  const path = resolve(text)
  const inPlaceSource = { type: 'path', at: path } as const
  if (!ignoresPermissions) await refuseOpenCode(path)
  if (found === null) return inPlaceSource // It may be on the node of the agent, which reports it if not.
  if (inPlace || !(isTarball || found.isDirectory())) return inPlaceSource
  const { packRole, packTarball } = await import('./pack-role.ts')
  context.progress.step(`packing ${path}`)
  try {
    const packed = isTarball ? await packTarball(path) : await packRole(path)
    await sendArchive(context, client, packed, dryRun)
    for (const note of packed.notes) context.progress.hint(note)
    return { type: 'archive', at: packed.sha256, packedFrom: path }
  } finally {
    context.progress.clear()
  }
}

async function refuseOpenCode(path: string): Promise<void> {
  const { openPlaces } = await import('@hivemind/api/open-permissions')
  const open = openPlaces(path)
  if (open.length === 0) return
  const found =
    `other accounts can change ${open.map(place => place.path).join(', ')}, and therefore ` + `the code in ${path}`
  const remedy = open.map(place => place.remedy).join(' && ')
  throw new HivemindError(errorOf('HIVE_CLI_OPEN_CODE', `${found}; run: ${remedy}`))
}

async function sendArchive(
  { progress, io: { stop } }: Context,
  client: Client,
  { sha256, archive }: PackedRole,
  dryRun: boolean
): Promise<void> {
  const params = { sha256 }
  const bytes = archive.length
  const send = async (from: number, part: Uint8Array): Promise<number> => {
    const body = { bytes, from, data: Buffer.from(part).toString('base64') }
    return (await client.call('role-code-send', { params, body })).item.received
  }
  for (let received = await send(0, new Uint8Array()); received < bytes;) {
    throwIfInterrupted(stop, 'The role is unchanged.')
    received = await send(received, archive.subarray(received, received + PART_BYTES))
  }
  if (dryRun) return // The agent needs the code to check it; the voters do not.
  for (let before = -1; ;) {
    throwIfInterrupted(stop, 'The role is unchanged.')
    const {
      item: { enough, copies }
    } = await client.call('role-code-share', { params, body: { waitMs: WAIT_MS } })
    const sent = copies.reduce((sum, { received }) => sum + received, 0)
    // Without progress, the agent reports why the role cannot be enabled.
    if (enough || (sent === before && copies.some(({ problem }) => problem !== ''))) return
    before = sent
    progress.step(`distributing the code: ${formatSize(sent)} of ${formatSize(bytes * copies.length)}`)
  }
}

const originOf = (source: RoleSource): string => shippedRoleAt(source)?.name ?? source.packedFrom ?? source.at

/** Whether two sources are versions of the same code, as far as that is known without loading it. */
export const isSameOrigin = (one: RoleSource, other: RoleSource): boolean => originOf(one) === originOf(other)
