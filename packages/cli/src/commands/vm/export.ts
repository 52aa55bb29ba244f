/** `hivemind vm export`: writes the archive that the node of a guest streams. */
import { createHash } from 'node:crypto'
import { existsSync } from 'node:fs'
import { type FileHandle, open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { RoleReply } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { commandPermission } from '@hivemind/catalogue'
import { formatSize, syncDirectory } from '@hivemind/system'
import { errorOf } from '../../errors.ts'
import { defineCommand } from '../../framework/command.ts'
import { type Context, throwIfInterrupted } from '../../framework/context.ts'
import { usageError } from '../../framework/options.ts'
import { isRow } from '../../framework/roles/answer-text.ts'
import { sendCommand } from '../../framework/roles/requests.ts'
import { errorFromProblem } from '../../output/reply.ts'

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
    { name: 'FILE', about: 'File to write; it must not exist.' }
  ],
  options: {},
  async run ({ operands: [name = '', path = ''] }, context) {
    if (existsSync(path)) throw usageError(`${path} exists already`, 'Remove it, or choose another name.')
    const begun = `${path}.part`
    const file = await open(begun, 'w', 0o600).catch((error: Error) => {
      throw usageError(`cannot write ${path}: ${error.message}`, 'Choose another place.')
    })
    try {
      const reply = await sendCommand(context, 'placement', REQUEST, { guest: name }, { on: undefined })
      const item = { name, file: path, ...await receive(reply, file, context) }
      await rename(begun, path)
      syncDirectory(dirname(path))
      context.output.show({
        kind: 'GuestExport',
        item,
        text: () => `exported ${name} to ${path}, ${formatSize(item.bytes)}`
      })
      return EXIT.ok
    } finally {
      await file.close()
      await rm(begun, { force: true })
    }
  }
})

/** The last value has the hash of all before it. */
async function receive (
  reply: RoleReply, file: FileHandle, { progress, io }: Context
): Promise<{ readonly bytes: number, readonly sha256: string }> {
  const hash = createHash('sha256')
  let bytes = 0
  let wanted: unknown
  for await (const { value, problem } of reply.type === 'stream' ? reply.rows : []) {
    if (problem !== undefined) throw new HivemindError(errorFromProblem(problem))
    if (typeof value === 'string') progress.step(value)
    if (!isRow(value)) continue
    const chunk = Buffer.from(String(value['data'] ?? ''), 'base64')
    hash.update(chunk)
    await file.appendFile(chunk)
    bytes += chunk.length
    wanted = value['sha256']
  }
  progress.clear()
  throwIfInterrupted(io.stop, 'No file was written.')
  const sha256 = hash.digest('hex')
  if (wanted !== sha256) throw new HivemindError(errorOf('HIVE_CLI_ROLE', 'the archive has not arrived completely'))
  await file.sync()
  return { bytes, sha256 }
}
