/**
 * `hivemind vm export` and `vm import`, which carry the archive of a guest between a hypervisor and this machine. For
 * an export, `placement` first names the node of the guest. After an import, it defines the guest.
 */
import { createHash } from 'node:crypto'
import { existsSync, statSync } from 'node:fs'
import { open, rename, rm } from 'node:fs/promises'
import { dirname } from 'node:path'
import type { RoleReply } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { commandPermission, shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, throwIfInterrupted, usageError } from '@hivemind/command'
import {
  errorFromProblem,
  reasonOption,
  STDOUT,
  showFileResult,
  standardOutput,
  type WriteContent
} from '@hivemind/command/output'
import { answerTextOf, isRow, sendCommand, showAnswer } from '@hivemind/command/roles'
import { formatSize, syncDirectory } from '@hivemind/system'

const EXPORT = {
  name: 'vm export',
  ask: 'vm-export',
  reads: true,
  fields: [],
  next: { role: 'hypervisor', ask: 'export', reads: false }
} as const

export const vmExport = defineCommand({
  name: 'vm export',
  role: 'placement',
  permission: commandPermission('placement', { permission: { needs: 'viewer' }, next: EXPORT.next }),
  about: 'Write a guest with its definition, disks and volumes to a local file.',
  details:
    'The export is a point-in-time copy. A virtual machine keeps running; a container pauses while its node copies ' +
    'its files. The file does not depend on any image in the cluster.',
  examples: ['hivemind vm export db db.tar.gz'],
  operands: [
    { name: 'NAME', about: 'Name of the guest.' },
    { name: 'FILE', about: 'File to write, which must not exist; or - for stdout.' }
  ],
  options: {},
  async run({ operands: [name = '', path = ''] }, context) {
    const exportTo = async (write: WriteContent): Promise<Received> =>
      await receive(await sendCommand(context, 'placement', EXPORT, { guest: name }, { on: undefined }), write, context)
    const received = path === STDOUT ? await exportTo(standardOutput(context, 'binary')) : await toFile(path, exportTo)
    showFileResult(context, path, {
      kind: 'GuestExport',
      item: { name, file: path, ...received },
      text: () => `exported ${name} to ${path === STDOUT ? 'stdout' : path}, ${formatSize(received.bytes)}`
    })
    return EXIT.ok
  }
})

interface Received {
  readonly bytes: number
  readonly sha256: string
}

/** The file gets its name only when it is complete. */
async function toFile(path: string, exportTo: (write: WriteContent) => Promise<Received>): Promise<Received> {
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

/** Write the streamed archive, and compare it with the hash that the last value of the stream has. */
async function receive(reply: RoleReply, write: WriteContent, { progress, io }: Context): Promise<Received> {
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
  if (wanted !== sha256) throw new HivemindError(errorOf('HIVE_CLI_ROLE', 'the archive was not received completely'))
  return { bytes, sha256 }
}

const IMPORT = {
  name: 'vm import',
  ask: 'import',
  reads: false,
  fields: [],
  next: { role: 'placement', ask: 'vm-import', reads: false }
} as const

export const vmImport = defineCommand({
  name: 'vm import',
  role: 'placement',
  permission: shippedPermission('hypervisor', IMPORT.ask),
  about: 'Create a stopped guest, with its disks and volumes, from a file written by vm export.',
  details:
    'Under another name it is a clone: it gets new addresses, and its volumes get that name as a prefix. A clone has ' +
    'no aliases, services or published ports. Under its old name, the guest keeps its addresses if they are free. An ' +
    'imported virtual machine has complete disks and no image, unless the image is a kernel. With --replace, running ' +
    'guests restart on the imported data, even if their node is lost, and the replaced data is kept.',
  examples: [
    'hivemind vm import db.tar.gz',
    'hivemind vm import db.tar.gz db-test --on b --network test',
    'hivemind vm import db.tar.gz --replace'
  ],
  operands: [
    { name: 'FILE', about: 'File on this machine.' },
    { name: 'NAME', about: 'Name of the guest; by default its original name.', optional: true }
  ],
  options: {
    on: {
      kind: 'text',
      value: 'NODE',
      about: 'Node to import to; by default the hypervisor that handles the request.'
    },
    network: {
      kind: 'text',
      value: 'NETWORK',
      repeats: ',',
      about: 'Networks to use instead of the original ones; "" for none.'
    },
    storage: { kind: 'text', value: 'STORAGE', about: 'Storage to use instead of the original one.' },
    replace: {
      kind: 'flag',
      about: 'Replace the existing guest and volumes, or return volumes to their application.'
    },
    reason: reasonOption
  },
  async run({ operands: [archive = '', name], options: { on, network, storage, replace, reason } }, context) {
    if (statSync(archive, { throwIfNoEntry: false })?.isFile() !== true)
      throw usageError(`there is no file ${archive}`, 'Give a file written by hivemind vm export.')
    if (replace && name !== undefined)
      throw usageError('with --replace, the guest keeps the name stored in the archive', 'Leave out the name.')
    const input = { name, storage, network: network?.split(',').filter(one => one !== ''), ...(replace && { replace }) }
    const reply = await sendCommand(context, 'hypervisor', IMPORT, input, { on, reason, files: { archive } })
    return await showAnswer(context, reply, { reason }, answerTextOf({ name: IMPORT.name, columns: ['message'] }))
  }
})
