/** `hivemind app cp`: this machine's end of a copy. The other end is the hypervisor of a replica. */
import { posix } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { EXIT, type ExitCode, formatSize, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, throwIfInterrupted, usageError } from '@hivemind/command'
import { paint, printable, sign } from '@hivemind/command/output'
import { openTunnel } from '@hivemind/command/roles'
import { DEPLOYER, execOptions, idsOfUser, labelOf } from '@hivemind/contracts'
import { type Copied, localTree, nameOfCopy, receiveFiles, sendFiles } from '@hivemind/system/copy'
import type { Tunnel } from '@hivemind/system/tunnel'
import { lacksTunnelAsk } from '../cluster/compat.ts'
import { askDeployer } from '../cluster/requests.ts'

interface Paths {
  readonly direction: 'in' | 'out'
  readonly service: string
  readonly source: string
  readonly destination: string
}

/** @param fields - the part of the request that depends on the direction */
type Connect = (fields: object) => Promise<Tunnel>

export const appCopy = defineCommand({
  name: 'app cp',
  role: DEPLOYER,
  permission: shippedPermission('hypervisor', 'copy'),
  about: 'Copy a file or folder out of a replica of a service, or into it.',
  details: 'As with "docker cp", the source goes into a destination that is a folder, and otherwise gets its name. ' +
    'Of a source that ends with "/.", only the content is copied. Paths in the container begin at its root. ' +
    'If special files or unsafe links were left out, it exits with 10.',
  examples: ['hivemind app cp shop web:/app/report.csv .', 'hivemind app cp shop photos web:/data'],
  operands: [
    { name: 'NAME', about: 'Name of the application.' },
    { name: 'SOURCE', about: 'SERVICE:PATH, or a path on this machine.' },
    { name: 'DESTINATION', about: 'A path on this machine, or SERVICE:PATH.' }
  ],
  options: {
    replica: { kind: 'text', value: 'NAME', about: 'Name of the replica; by default the first one that serves.' },
    user: { kind: 'text', short: 'u', about: 'Copy as root, UID or UID:GID; by default as the user of the container.' },
    'follow-link': { kind: 'flag', short: 'L', about: 'If the source is a link, copy what it points to.' }
  },
  async run ({ operands: [name = '', source = '', destination = ''], options }, context) {
    const [paths, user] = [parsePaths(source, destination), parseUser(options.user)]
    const { direction, service } = paths
    context.calls.skipWait() // The cluster does not change.
    try {
      const { on, vm, replica } = await askDeployer<Record<'on' | 'vm' | 'replica', string>>(
        context, 'app-locate', { name, service, replica: options.replica }, { reads: true })
      const connect: Connect = async fields =>
        await openTunnel(context, { role: 'hypervisor', ask: 'copy', on, input: { vm, direction, user, ...fields } })
      const copied = await (direction === 'in' ? copyIn : copyOut)(connect, paths, options['follow-link'])
      return showCopied(context, { ...copied, ...paths, app: name, replica })
    } catch (error) {
      throwIfInterrupted(context.io.stop, 'Only complete files have replaced others.')
      if (lacksTunnelAsk(error))
        throw new HivemindError(errorOf('HIVE_CLI_ROLE', '"app cp" needs release 0.1.4 on the nodes'))
      if (error instanceof HivemindError) throw error
      throw new HivemindError(errorOf('HIVE_CLI_COPY', `cannot copy ${source}: ${(error as Error).message}`))
    }
  }
})

function parsePaths (from: string, to: string): Paths {
  const [first, second] = [from, to].map(text => /^([^./:][^/:]*):(.*)$/s.exec(text) ?? undefined)
  if ((first === undefined) === (second === undefined))
    throw usageError(
      'exactly one of the two paths must be SERVICE:PATH',
      'Begin a local path that has a colon with "./".'
    )
  const [source, destination] = [first?.[2] ?? from, second?.[2] ?? to]
  if (source === '' || destination === '') throw usageError('a path is empty', 'For example: web:/app/report.csv .')
  if (from === '-' || to === '-')
    throw usageError('"app cp" neither reads stdin nor writes to stdout', 'Name a file, or use "hivemind app exec".')
  return { direction: first ? 'out' : 'in', service: labelOf((first ?? second)?.[1] ?? ''), source, destination }
}

function parseUser (text: string | undefined): object | undefined {
  if (!execOptions.user.safeParse(text).success) throw usageError(`--user "${text}": expected root, UID or UID:GID`)
  return text === undefined ? undefined : idsOfUser(text)
}

async function copyIn (connect: Connect, { source, destination }: Paths, followsLink: boolean): Promise<Copied> {
  const archive = sendFiles(localTree, source, followsLink)
  const tunnel = await connect({ path: destination, name: nameOfCopy(source) })
  try {
    const [copied] = await Promise.all([tunnel.result, pipeline(archive, tunnel.data)])
    return copied as Copied
  } finally { tunnel.close() }
}

async function copyOut (connect: Connect, { source, destination }: Paths, followsLink: boolean): Promise<Copied> {
  const tunnel = await connect({ path: source, followsLink })
  try {
    const target = { tree: localTree, path: destination, name: nameOfCopy(source), allowsAnyLink: false }
    const copied = await receiveFiles(tunnel.data, target)
    await tunnel.result
    return copied
  } finally { tunnel.close() }
}

function showCopied ({ output }: Context, item: Copied & Paths & Record<'app' | 'replica', string>): ExitCode {
  const { files, bytes, direction, replica, source, leftOut, leftOutCount } = item
  const sentence = `copied ${files} ${files === 1 ? 'file' : 'files'} with ${formatSize(bytes)} ` +
    `${direction === 'in' ? 'to' : 'from'} ${replica}`
  output.show({
    kind: 'CopiedFiles', item,
    text: style => [
      `${paint(style, 'green', sign(style, 'done'))} ${printable(sentence)}`,
      ...leftOut.map(({ path, why }) => printable(`left out ${posix.join(source, path)}: ${why}`)),
      ...leftOutCount > leftOut.length ? [`left out ${leftOutCount - leftOut.length} more`] : []
    ].join('\n')
  })
  return leftOutCount === 0 ? EXIT.ok : EXIT.partial
}
