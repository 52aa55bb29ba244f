/**
 * `hivemind app restore --path`: fetches one file or folder from a backup to this machine. The holder of the backup
 * role reads the repository, so neither the application nor the node of its volume is needed.
 */
import { join, posix } from 'node:path'
import { EXIT, type ExitCode, HivemindError } from '@hivemind/base'
import { type Context, errorOf, throwIfInterrupted, usageError } from '@hivemind/command'
import { paint, printable, reasonOf, sign } from '@hivemind/command/output'
import { valueIn, withRetries } from '@hivemind/command/roles'
import { BACKUP_ROLE, type FilesMessage, type LeftOutFile, namesInPath, type RestorePlan } from '@hivemind/contracts'
import { formatSize } from '@hivemind/system'
import { askDeployer } from '../cluster/requests.ts'

export const fileOptions = {
  path: {
    kind: 'text',
    value: 'PATH',
    about:
      'Download only this file or folder from one --volume, without changing anything. Requires ' +
      'the same permission as app exec.'
  },
  to: { kind: 'text', value: 'DIR', about: 'Destination folder for --path; by default the current one.' }
} as const

const FOR_VOLUMES = ['empty', 'as', 'replace', 'salvage', 'undo', 'cancel', 'detach', 'dry-run'] as const

type Options = Readonly<
  Record<'path' | 'to' | 'volume' | 'reason', string | undefined> &
    Record<(typeof FOR_VOLUMES)[number], string | boolean | undefined>
>

function readRequest(options: Options): { readonly path: string; readonly target: string } {
  const { path = '', volume = '', to = '.' } = options
  if (path === '') throw usageError('--path must name a file or folder', 'For all files of a volume, use: --path .')
  const other = FOR_VOLUMES.find(name => options[name] !== undefined && options[name] !== false)
  if (other !== undefined) throw usageError(`--path cannot be combined with --${other}`)
  if (!/^\w[\w.-]*$/.test(volume)) throw usageError('--path needs exactly one --volume')
  const names = namesInPath(path)
  if (names.includes('..')) throw usageError('--path is relative to the volume root, and cannot contain ".."')
  return { path: names.join('/'), target: join(to, names.at(-1) ?? volume) }
}

/** @param wanted - the backup, as for `--at` */
export async function restoreFiles(
  context: Context,
  name: string,
  options: Options,
  wanted: string | undefined
): Promise<ExitCode> {
  const { path, target } = readRequest(options)
  const { expectFreeTarget, unpackArchive } = await import('@hivemind/command/unpack')
  expectFreeTarget(target)
  const request = { name, volumes: [options.volume], at: wanted }
  const {
    record = '',
    at = '',
    volumes
  } = await withRetries(
    context,
    'Nothing was written.',
    async () => await askDeployer<RestorePlan['restore']>(context, 'app-restore-source', request, { reads: true })
  )
  const volume = volumes[0]?.name ?? ''
  const messages = fetchMessages(context, { name, volume, path, record }, options.reason)
  try {
    const { root, entries, absent } = await readHead(messages)
    const dropped = new Set(absent.map(one => one.path))
    let arrived = 0
    const select = (entry: string): boolean => {
      if (!dropped.has(entry)) arrived++
      return !dropped.has(entry)
    }
    async function* archive(): AsyncGenerator<Buffer> {
      yield* readData(messages, context)
      if (arrived < entries) throw cutShort(`only ${arrived} of ${entries} files and folders were received`)
    }
    const unpacked = await unpackArchive(archive(), { root, target, select })
    const leftOut = [...absent, ...unpacked.leftOut].map(one => ({ path: posix.join(path, one.path), why: one.why }))
    return showFiles(context, { app: name, volume, path, record, at, target, ...unpacked, leftOut })
  } finally {
    await messages.return()
  }
}

type Messages = AsyncGenerator<FilesMessage, void, void>

const cutShort = (message: string): HivemindError => new HivemindError(errorOf('HIVE_CLI_UNPACK', message))

/** @throws unless the role says that it has sent everything */
async function* fetchMessages(context: Context, input: object, reason: string | undefined): Messages {
  const {
    io: { stop: signal },
    globals: { timeout: deadlineMs }
  } = context
  context.calls.skipWait() // The cluster does not change.
  context.progress.step('reading the backup')
  const request = { role: BACKUP_ROLE, ask: 'app-files', input, signal, deadlineMs, ...reasonOf(reason) }
  const reply = await (await context.client()).askRole(request)
  for await (const row of reply.type === 'stream' ? reply.rows : []) {
    const message = valueIn(row) as FilesMessage | undefined
    if (message?.type === 'end') return
    if (message !== undefined) yield message
  }
  throwIfInterrupted(signal, 'Nothing was written.')
  throw cutShort('the transfer ended prematurely')
}

/** Read what comes before the data. */
async function readHead(messages: Messages) {
  const absent: LeftOutFile[] = []
  for (;;) {
    const { value: message } = await messages.next()
    if (message?.type === 'left-out') absent.push(message)
    else if (message?.type === 'archive') return { ...message, absent }
    else throw cutShort(`the ${BACKUP_ROLE} role sent no archive`)
  }
}

const PROGRESS_MS = 1_000

async function* readData(messages: Messages, { progress }: Context): AsyncGenerator<Buffer> {
  let bytes = 0
  let shownMs = performance.now()
  for await (const message of messages) {
    if (message.type !== 'data') continue
    const chunk = Buffer.from(message.base64, 'base64')
    yield chunk
    bytes += chunk.length
    if (performance.now() - shownMs < PROGRESS_MS) continue
    progress.step(`received ${formatSize(bytes)}`)
    shownMs = performance.now()
  }
}

interface RestoredFiles extends Readonly<Record<'app' | 'volume' | 'path' | 'record' | 'at' | 'target', string>> {
  readonly files: number
  readonly bytes: number
  readonly leftOut: readonly LeftOutFile[]
}

function showFiles({ output, progress }: Context, item: RestoredFiles): ExitCode {
  const { target, files, bytes, at, leftOut } = item
  const count = `${files} ${files === 1 ? 'file' : 'files'}`
  const sentence = `wrote ${target}: ${count} with ${formatSize(bytes)}, from the backup of ${at}`
  progress.clear()
  output.show({
    kind: 'RestoredFiles',
    item,
    text: style =>
      [
        `${paint(style, 'green', sign(style, 'done'))} ${printable(sentence)}`,
        ...leftOut.map(({ path, why }) => printable(`left out ${path}: ${why}`))
      ].join('\n')
  })
  return leftOut.length === 0 ? EXIT.ok : EXIT.partial
}
