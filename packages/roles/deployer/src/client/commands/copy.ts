/** `hivemind app cp`: this machine's end of a copy. The other end is the hypervisor of a replica. */

import { pipeline } from 'node:stream/promises'
import { EXIT, HivemindError } from '@hivemind/base'
import { shippedPermission } from '@hivemind/catalogue'
import { type Context, defineCommand, errorOf, throwIfInterrupted, usageError } from '@hivemind/command'
import { printable } from '@hivemind/command/output'
import { openTunnel } from '@hivemind/command/roles'
import { DEPLOYER, EXACT_COPIES, execOptions, idsOfUser, labelOf, type OrderedRun } from '@hivemind/contracts'
import {
  type Copied,
  expectFilledFolder,
  loadAttributeReader,
  localTree,
  nameOfCopy,
  receiveFiles,
  sendFiles
} from '@hivemind/system/copy'
import type { Tunnel } from '@hivemind/system/tunnel'
import { askDeployer, fetchStatus } from '../cluster/requests.ts'
import { isUpgraded } from '../cluster/stored.ts'
import { showCopied } from '../copy-result.ts'
import { expectOneTarget, filesAt, identifySource, reviewSource, showSource } from '../copy-source.ts'
import { awaitRunEnd, inContainer } from './run.ts'

interface Paths {
  readonly direction: 'in' | 'out'
  readonly service: string
  readonly source: string
  readonly destination: string
}

/** @param fields - the part of the request that depends on the direction */
type Connect = (fields: object) => Promise<Tunnel>
type Transfer = (connect: Connect) => Promise<Copied>

/** The container at the other end. It has a key if it is made for the copy. */
interface Place extends Readonly<Record<'on' | 'vm' | 'replica', string>> {
  readonly key?: string | undefined
}

interface Manner {
  readonly followsLink: boolean
  readonly keepsOwners: boolean
  /** These are undefined instead of false, as the request has them. */
  readonly exact: true | undefined
  readonly deletes: true | undefined
}

export const appCopy = defineCommand({
  name: 'app cp',
  role: DEPLOYER,
  permission: shippedPermission('hypervisor', 'copy'),
  about: 'Copy a file or folder out of a replica of a service, or into it.',
  details:
    'As with "docker cp", if the destination is a folder the source is copied into it; otherwise the copy takes the ' +
    'destination\'s name. If the source ends with "/.", only its content is copied. Paths in the container are ' +
    'relative to its root. For a stopped service, you can copy only into its volumes. If special files, unsafe ' +
    'links or attributes were left out, it exits with 10. --delete needs a volume that is not in use, and a source that ends with ' +
    '"/." and has at least one file.',
  examples: [
    'hivemind app cp shop web:/app/report.csv .',
    'hivemind app cp shop photos web:/data',
    'hivemind app cp shop --archive ./uploads/. web:/var/www/uploads',
    'hivemind app cp shop --archive --delete ./db/. web:/data'
  ],
  operands: [
    { name: 'NAME', about: 'Name of the application.' },
    { name: 'SOURCE', about: 'SERVICE:PATH, or a path on this machine.' },
    { name: 'DESTINATION', about: 'A path on this machine, or SERVICE:PATH.' }
  ],
  options: {
    replica: { kind: 'text', value: 'NAME', about: 'Name of the replica; defaults to the first serving replica.' },
    user: { kind: 'text', short: 'u', about: 'Copy as root, UID or UID:GID; by default as the user of the container.' },
    archive: {
      kind: 'flag',
      short: 'a',
      about: 'Copy as root, and keep numeric owners, permissions, times, holes, hard links and all symbolic links.'
    },
    delete: {
      kind: 'flag',
      about: 'With --archive, delete files from the destination folder in a volume that are not in the source.'
    },
    'follow-link': { kind: 'flag', short: 'L', about: 'If the source is a link, copy what it points to.' }
  },
  async run({ operands: [name = '', source = '', destination = ''], options }, context) {
    const paths = parsePaths(source, destination)
    const user = parseUser(options.user)
    const { direction } = paths
    const archive = options.archive || undefined
    if (archive && user) throw usageError('--archive keeps the owners, so it cannot be used with --user')
    if (options.delete && !archive) throw usageError('--delete needs --archive')
    if (options.delete && direction === 'out')
      throw usageError(
        '--delete works only into a service',
        'For an exact copy on this machine, copy into a new folder.'
      )
    if (options.delete) expectOneTarget(name, paths)
    context.calls.skipWait() // The cluster changes only for a stopped service, whose run is followed to its end.
    try {
      const deletes = options.delete || undefined
      const exact = archive && (await isExactCopyPossible(context, options.delete))
      const manner = { followsLink: options['follow-link'], keepsOwners: options.archive, exact, deletes }
      const transfer =
        direction === 'in'
          ? await copyIn(paths, manner).catch(error => {
              throw copyError(source, error, BAD_SOURCE)
            })
          : copyOut(paths, manner)
      const beganMs = Date.now()
      const order = { ...paths, ...manner, name, replica: options.replica }
      const { isStopped, ...copied } = await atService(context, order, async ({ on, vm, replica, key }) => {
        const input = { vm, direction, user, archive, exact, deletes, key }
        const connect: Connect = async fields =>
          await openTunnel(context, { role: 'hypervisor', ask: 'copy', on, input: { ...input, ...fields } })
        return { ...(await transfer(connect)), replica, isStopped: key !== undefined }
      })
      const isReviewed = direction === 'in' && (isStopped || archive)
      const finished = { beganMs, endedMs: Date.now(), callerUid: archive || user ? undefined : process.getuid?.() }
      const { flaws, remarks } = reviewSource(isReviewed ? filesAt(source, manner.followsLink) : [], finished)
      for (const remark of remarks) context.progress.print(printable(remark))
      for (const flaw of flaws) context.progress.failed(flaw)
      const code = showCopied(context, { ...copied, ...paths, app: name })
      return flaws.length === 0 ? code : EXIT.partial
    } catch (error) {
      throwIfInterrupted(context.io.stop, 'Existing files were replaced only by complete copies.')
      if (error instanceof HivemindError) throw error
      throw copyError(source, error)
    }
  }
})

const BAD_SOURCE = { changed: 'no', retry: 'no', hint: 'Correct the source, and run the command again.' } as const

const copyError = (source: string, error: unknown, details?: typeof BAD_SOURCE): HivemindError =>
  new HivemindError(errorOf('HIVE_CLI_COPY', `cannot copy ${source}: ${(error as Error).message}`, details))

/** @throws {HivemindError} HIVE_CLI_REFUSED for `--delete`, while the log has the manifests of 0.1.5 */
async function isExactCopyPossible(context: Context, deletes: boolean): Promise<true | undefined> {
  if (await isUpgraded(await context.client(), EXACT_COPIES)) return true
  const advice = 'upgrade all nodes, and run: hivemind upgrade finish'
  if (deletes) throw new HivemindError(errorOf('HIVE_CLI_REFUSED', `release 0.1.5 knows no --delete; ${advice}`))
  return undefined
}

/** Use a replica of the service, or a new container if the service is stopped. */
async function atService<Result>(
  context: Context,
  order: Paths & Manner & { readonly name: string; readonly replica: string | undefined },
  use: (place: Place) => Promise<Result>
): Promise<Result> {
  const { name, service, replica, direction, source, destination, followsLink, deletes } = order
  const running = await askDeployer<Place>(context, 'app-locate', { name, service, replica }, { reads: true }).catch(
    async (error: unknown) => {
      const status = replica === undefined ? await fetchStatus(context, name).catch(() => null) : null
      if (status?.services.find(one => one.service === service)?.wanted !== 0) throw error
      return undefined
    }
  )
  if (running !== undefined && deletes) {
    const message = `--delete needs a volume that is not in use: hivemind app stop ${name} ${service}`
    throw new HivemindError(errorOf('HIVE_CLI_REFUSED', message))
  }
  if (running !== undefined) return await use(running)
  const target =
    direction === 'in'
      ? { path: destination, arrivesAs: nameOfCopy(source), deletes, ...identifySource(source, followsLink) }
      : { path: source }
  const namesSource = direction === 'in' && (await isUpgraded(await context.client(), EXACT_COPIES))
  const input = { name, service, ...target, ...(namesSource && { sourcePath: showSource(source) }) }
  const run = await askDeployer<OrderedRun>(context, 'app-copy', input)
  try {
    return await inContainer(context, name, run, async guest => await use({ ...run, ...guest }))
  } finally {
    if (!context.io.stop.aborted) await awaitRunEnd(context, name, run)
  }
}

function parsePaths(from: string, to: string): Paths {
  const [first, second] = [from, to].map(text => /^([^./:][^/:]*):(.*)$/s.exec(text) ?? undefined)
  if ((first === undefined) === (second === undefined))
    throw usageError(
      'exactly one of the two paths must be SERVICE:PATH',
      'If a local path contains a colon, start it with "./".'
    )
  const source = first?.[2] ?? from
  const destination = second?.[2] ?? to
  if (source === '' || destination === '') throw usageError('a path is empty', 'For example: web:/app/report.csv .')
  if (from === '-' || to === '-')
    throw usageError('"app cp" neither reads stdin nor writes to stdout', 'Name a file, or use "hivemind app exec".')
  return { direction: first ? 'out' : 'in', service: labelOf((first ?? second)?.[1] ?? ''), source, destination }
}

function parseUser(text: string | undefined): object | undefined {
  if (!execOptions.user.safeParse(text).success) throw usageError(`--user "${text}": expected root, UID or UID:GID`)
  return text === undefined ? undefined : idsOfUser(text)
}

/** @throws at once for a missing source, so that no container is made for it */
async function copyIn({ source, destination }: Paths, manner: Manner): Promise<Transfer> {
  const { followsLink, keepsOwners, exact, deletes } = manner
  if (deletes) expectFilledFolder(localTree, source, followsLink)
  const readAttributes = keepsOwners ? await loadAttributeReader() : undefined
  const archive = sendFiles(localTree, source, followsLink, { readAttributes, exact })
  return async connect => {
    const tunnel = await connect({ path: destination, name: nameOfCopy(source) })
    try {
      const [copied] = await Promise.all([tunnel.result, pipeline(archive, tunnel.data)])
      return copied as Copied
    } finally {
      tunnel.close()
    }
  }
}

const copyOut =
  ({ source, destination }: Paths, manner: Manner): Transfer =>
  async connect => {
    const { followsLink, keepsOwners, exact } = manner
    const tunnel = await connect({ path: source, followsLink })
    try {
      const allowsAnyLink = keepsOwners && ('below-top' as const)
      const target = { tree: localTree, path: destination, name: nameOfCopy(source), allowsAnyLink, keepsOwners, exact }
      const copied = await receiveFiles(tunnel.data, target)
      await tunnel.result
      return copied
    } finally {
      tunnel.close()
    }
  }
