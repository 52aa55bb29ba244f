/** `hivemind vm export`: writes the archive that the node of a guest streams. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { RoleReply } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { commandPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, throwIfInterrupted, usageError } from '@hivemind/command'
import { errorFromProblem, showFileResult, standardOutput, STDOUT, type WriteContent } from '@hivemind/command/output'
import { isRow, sendCommand } from '@hivemind/command/roles'
import { formatSize, syncDirectory } from '@hivemind/system'

const REQUEST = {
  name: 'vm export',
  ask: 'vm-export',
  reads: true,
  fields: [],
  next: { role: 'hypervisor', ask: 'export', reads: false }
} as const

export const vmExport = defineCommand({
  name: 'vm export',
  role: 'placement',
  permission: commandPermission('placement', { permission: { needs: 'viewer' }, next: REQUEST.next }),
  about: 'Write a guest with its definition, disks and volumes to a file of this machine.',
  details: 'All is as it was at one moment. A virtual machine goes on running; a container pauses while its node ' +
    'copies its files. The file needs no image of the cluster.',
  examples: ['hivemind vm export db db.tar.gz'],
  operands: [
    { name: 'NAME', about: 'Name of the guest.' },
    { name: 'FILE', about: 'File to write, which must not exist; or - for stdout.' }
  ],
  options: {},
  async run ({ operands: [name = '', path = ''] }, context) {
    const exportTo = async (write: WriteContent): Promise<Received> => await receive(
      await sendCommand(context, 'placement', REQUEST, { guest: name }, { on: undefined }), write, context)
    const received = path === STDOUT ? await exportTo(standardOutput(context, 'binary')) : await toFile(path, exportTo)
    showFileResult(context, path, {
      kind: 'GuestExport',
      item: { name, file: path, ...received },
      text: () => `exported ${name} to ${path === STDOUT ? 'stdout' : path}, ${formatSize(received.bytes)}`
    })
    return EXIT.ok
  }
})

interface Received { readonly bytes: number, readonly sha256: string }

/** The file gets its name only when it is complete. */
async function toFile (path: string, exportTo: (write: WriteContent) => Promise<Received>): Promise<Received> {
  if (existsSync(path)) throw usageError(`${path} exists already`, 'Remove it, or choose another name.')
  const begun = `${path}.part`
  const file = await open(begun, 'w', 0o600).catch((error: Error) => {
    throw usageError(`cannot write ${path}: ${error.message}`, 'Choose another place.')
  })
  try {
    const received = await exportTo(async chunk => await file.appendFile(chunk))
    await file.sync()
    await rename(begun, path)
    syncDirectory(dirname(path))
    return received
  } finally {
    await file.close()
    await rm(begun, { force: true })
  }
}

/** The last value has the hash of all before it. */
async function receive (reply: RoleReply, write: WriteContent, { progress, io }: Context): Promise<Received> {
  const hash = createHash('sha256')
  let bytes = 0
  let wanted: unknown
  for await (const { value, problem } of reply.type === 'stream' ? reply.rows : []) {
    if (problem !== undefined) throw new HivemindError(errorFromProblem(problem))
    if (typeof value === 'string') progress.step(value)
    if (!isRow(value)) continue
    const chunk = Buffer.from(String(value['data'] ?? ''), 'base64')
    hash.update(chunk)
    await write(chunk)
    bytes += chunk.length
    wanted = value['sha256']
  }
  progress.clear()
  throwIfInterrupted(io.stop, 'The export is incomplete, and no file was kept.')
  const sha256 = hash.digest('hex')
  if (wanted !== sha256) throw new HivemindError(errorOf('HIVE_CLI_ROLE', 'the archive has not arrived completely'))
  return { bytes, sha256 }
}
