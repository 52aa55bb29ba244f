/**
 * `hivemind backup save`, `inspect`, `verify`, `restore` and `resume`, which work with a backup of the log and the
 * state. The commands about repositories and volumes belong to the clients of roles.
 */

import { createReadStream, existsSync, rmSync, statSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { createServer } from 'node:net'
import { dirname, join, resolve } from 'node:path'
import type { Client } from '@hivemind/api'
import { EXIT, type ExitCode, formatSize, HivemindError } from '@hivemind/base'
import {
  type Context,
  defineCommand,
  errorOf,
  temporaryDirectory,
  throwIfInterrupted,
  usageError
} from '@hivemind/command'
import type { BackupSource } from '@hivemind/command/clients'
import { runningPid, runOffline, stopAgents } from '@hivemind/command/local-agent'
import {
  dryRunOption,
  fields,
  formatCount,
  formatDuration,
  reasonOf,
  reasonOption,
  resultOf,
  STDOUT,
  type Style,
  showFileResult,
  sign,
  standardOutput
} from '@hivemind/command/output'
import { renameDurably } from '@hivemind/system'
import { waitUntilAnswering, waitUntilLeading } from '../../agent/first-start.ts'
import { requireLinux } from '../../agent/linux.ts'
import {
  type Restored,
  type RestoreGiven,
  restore,
  restoreHere,
  restoreOptions,
  showRestored,
  workText
} from '../../agent/restore.ts'
import { startAgent } from '../../agent/start.ts'
import { ROLE_CLIENTS } from '../../generated/role-clients.ts'
import { warningOf } from '../../warning-types.ts'

export const backupSave = defineCommand({
  name: 'backup save',
  about: 'Save the log and the state of an agent to a backup file.',
  details:
    'This works with a running agent, with or without a quorum, or with the data directory of a stopped one. The ' +
    'file gets its final name only after it has been verified. Existing files are not overwritten. For stdout, it is ' +
    'first saved and verified in a temporary directory.',
  examples: [
    'hivemind backup save monday.hivebak',
    'hivemind backup save /backup/a.hivebak --data-dir ./a',
    "hivemind backup save - | ssh vault 'cat > monday.hivebak'"
  ],
  operands: [{ name: 'FILE', about: 'New backup file, or - for stdout.' }],
  options: {},
  async run({ operands: [given = ''] }, context) {
    if (given === STDOUT) return await saveToStdout(context)
    const file = resolve(given)
    if (existsSync(file))
      throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `${file} exists`, { hint: 'Choose another file name.' }))
    const part = `${file}.${process.pid}.part`
    try {
      await save(context, part)
      const checked = await checkBackup(context, part)
      renameDurably(part, file)
      context.output.show({
        kind: 'BackupSaved',
        item: { file, ...checked },
        text: style => `${file}\n${backupText(checked, style)}`
      })
    } finally {
      rmSync(part, { force: true })
    }
    return EXIT.ok
  }
})

/** The reader gets no byte of a backup that does not pass its check. */
async function saveToStdout(context: Context): Promise<ExitCode> {
  const write = standardOutput(context, 'binary')
  const directory = temporaryDirectory('backup', process.cwd())
  try {
    const part = join(directory, 'backup')
    await save(context, part)
    const checked = await checkBackup(context, part)
    for await (const piece of createReadStream(part)) {
      throwIfInterrupted(context.io.stop, 'Discard what has arrived.')
      await write(piece as Buffer)
    }
    const item = { file: STDOUT, ...checked }
    showFileResult(context, STDOUT, { kind: 'BackupSaved', item, text: style => backupText(checked, style) })
    return EXIT.ok
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function save(context: Context, part: string): Promise<void> {
  const { dataDir, from } = context.location
  const stopped = from !== 'lab' && existsSync(join(dataDir, 'agent.json')) && runningPid(dataDir) === null
  if (stopped) {
    await runOffline<unknown>(context, { type: 'backup-save', directory: dataDir, file: part })
    return
  }
  const client = await context.client()
  const out = await open(part, 'wx', 0o600)
  try {
    let bytes = 0
    for await (const piece of client.backup({ signal: context.io.stop })) {
      await out.writeFile(piece)
      bytes += piece.length
      context.progress.advance(`saving, ${formatSize(bytes)}`)
    }
    await out.sync()
  } catch (cause) {
    const { syscall, message } = cause as NodeJS.ErrnoException
    if (syscall !== 'write' && syscall !== 'fsync') throw cause
    throw new HivemindError(errorOf('HIVE_CLI_OUTPUT', `cannot write the backup: ${message}`), { cause })
  } finally {
    await out.close()
  }
  if (statSync(part).size === 0)
    throw new HivemindError(errorOf('HIVE_CLI_UNEXPECTED', 'the agent returned an empty backup'))
}

export const backupInspect = defineCommand({
  name: 'backup inspect',
  about: 'Check the hashes of a backup and show its contents.',
  details: 'This works without an agent. To test whether a cluster starts from the backup, use hivemind backup verify.',
  examples: [
    'hivemind backup inspect monday.hivebak',
    'hivemind backup inspect monday.hivebak -o json | jq .item.meta.index'
  ],
  operands: [{ name: 'FILE', about: 'Backup file.' }],
  options: {},
  async run({ operands: [file = ''] }, context) {
    const checked = await checkBackup(context, resolve(file))
    context.output.show({ kind: 'Backup', item: checked, text: style => backupText(checked, style) })
    return EXIT.ok
  }
})

interface BackupCheck {
  readonly meta: {
    readonly software: string
    readonly createdAt: string
    readonly from: { readonly id: string; readonly name: string }
    readonly cluster: { readonly id: string; readonly name: string }
    readonly epoch: number
    readonly base: { readonly index: number }
    readonly index: number
    readonly term: number
    readonly chain: string
    readonly stateHash: string
    readonly members: number
    readonly events: number
  }
  readonly done: { readonly entries: number; readonly stateBytes: number }
  readonly bytes: number
  readonly replayed: boolean
}

/** Read a whole backup and verify every hash in it. */
const checkBackup = (context: Pick<Context, 'progress' | 'io'>, file: string): Promise<BackupCheck> =>
  runOffline<BackupCheck>(context, { type: 'backup-check', file })

function backupText({ meta, done, bytes, replayed }: BackupCheck, style: Style): string {
  const { cluster, from, base, index } = meta
  return fields(style, [
    ['cluster', `${cluster.name} (${cluster.id}) epoch ${meta.epoch}`],
    ['created', `${meta.createdAt} by ${from.name}, hivemind ${meta.software}`],
    ['size', formatSize(bytes)],
    [
      'log',
      `${formatCount(done.entries)} entries, ${base.index + 1} to ` +
        `${index}${base.index === 0 ? '' : '; older ones had been compacted'}`
    ],
    ['state', `${formatCount(meta.members)} members, ${formatCount(meta.events)} events, hash ${meta.stateHash}`],
    ['chain', meta.chain],
    [
      'checked',
      replayed
        ? 'all sections, the hash chain, and the state by replaying the log'
        : 'all sections, the hash chain and the state'
    ]
  ])
}

interface Check {
  readonly check: string
  readonly found: string
  readonly expected: string
  readonly ok: boolean
}

export const backupVerify = defineCommand({
  name: 'backup verify',
  about: 'Test a backup by restoring it to a temporary cluster or application.',
  details:
    'The temporary cluster runs on 127.0.0.1, runs no roles or jobs, and is deleted afterwards. With the ' +
    'recovery key, every secret is decrypted too.',
  examples: [
    'hivemind backup verify monday.hivebak',
    'hivemind backup verify monday.hivebak --recovery-key-file recovery.key',
    'hivemind backup verify --app shop',
    'hivemind backup verify --read-back'
  ],
  operands: [{ name: 'FILE', about: 'Backup file.', optional: true }],
  options: {
    app: {
      kind: 'text',
      value: 'APP',
      about: 'Instead of a file: restore this application into an isolated copy, which must pass its health checks.'
    },
    'read-back': {
      kind: 'flag',
      about: 'Instead of restoring, run an integrity check of all repositories, or of the repository of --app.'
    },
    'recovery-key-file': { kind: 'text', value: 'FILE', about: 'File with the recovery key to test; - for stdin.' },
    wait: {
      kind: 'duration',
      value: 'TIME',
      default: '60s',
      about: 'Maximum time to wait until the temporary cluster works.'
    }
  },
  async run({ options, operands: [given = ''] }, context) {
    const { app, wait, 'recovery-key-file': keyFile } = options
    if (options['read-back']) {
      if (given !== '' || keyFile !== undefined)
        throw usageError('--read-back tests repositories, and does not accept a file')
      return await (await ROLE_CLIENTS.soleExtensionOf('backup verify --read-back'))(context, app)
    }
    if ((app === undefined) === (given === '')) throw usageError('backup verify needs either a FILE or --app APP')
    if (app !== undefined && keyFile !== undefined) throw usageError('--recovery-key-file tests a FILE, not --app')
    if (app !== undefined) return await (await ROLE_CLIENTS.soleExtensionOf('backup verify --app'))(context, app)
    requireLinux('backup verify FILE')
    const file = resolve(given)
    const began = performance.now()
    const checked = await checkBackup(context, file)
    const { checks, secrets } = await testRestore(context, file, keyFile, checked, wait)
    const failed = checks.filter(({ ok }) => !ok)
    context.output.show({
      kind: 'BackupVerified',
      item: { file, ok: failed.length === 0, checks, meta: checked.meta },
      text: style =>
        [
          ...checks.map(({ check, found, ok }) => `${sign(style, ok ? 'done' : 'failed')} ${check}: ${found}`),
          failed.length === 0
            ? `the backup works; tested in ${formatDuration(performance.now() - began)}`
            : 'the backup does not work'
        ].join('\n')
    })
    if (keyFile === undefined && secrets.unreadable.length > 0) {
      context.progress.warn(
        warningOf(
          'not-checked',
          `${secrets.unreadable.length} secrets were not tested. They need ` +
            `${keysText(secrets.keys)}: add --recovery-key-file FILE`
        )
      )
    }
    if (failed.length === 0) return EXIT.ok
    const [{ check, found, expected } = { check: '', found: '', expected: '' }] = failed
    throw new HivemindError(errorOf('HIVE_CLI_VERIFY', `${check}: found ${found}, expected ${expected}`))
  }
})

const keysText = (keys: number): string =>
  keys === 1 ? 'the recovery key' : `${keys} recovery keys, one per line, because a rotation was unfinished`

function secretsCheck({ readable, unreadable, keys }: Restored['secrets']): Check {
  const all = readable + unreadable.length
  const ok = readable === all
  const found = `${readable} of ${all}${ok ? '' : `; they need ${keysText(keys)}`}`
  return { check: 'secrets that the recovery key decrypts', found, expected: `${all} of ${all}`, ok }
}

/** Restore the backup, start the agent, compare the state, stop it and clean up. */
async function testRestore(
  context: Context,
  file: string,
  keyFile: string | undefined,
  checked: BackupCheck,
  waitMs: number
): Promise<{ readonly checks: readonly Check[]; readonly secrets: Restored['secrets'] }> {
  context.io.cleansUp = true
  const directory = temporaryDirectory('verify', dirname(file))
  const dataDir = join(directory, 'v')
  try {
    const listen = `127.0.0.1:${await freePort()}`
    const restored = await restore(context, 'backup-restore', file, dataDir, {
      name: 'verify',
      listen,
      advertise: undefined,
      paused: true, // It must not do the work of the real cluster.
      'recovery-key-file': keyFile,
      'dry-run': false,
      reason: 'backup verify'
    })
    const started = await startAgent(dataDir)
    try {
      const client = await waitUntilAnswering(context, dataDir, started, waitMs)
      await waitUntilLeading(context, dataDir, started, client, waitMs)
      context.progress.step('checking the restored cluster')
      const { secrets } = restored
      const checks = await compareState(client, checked, restored)
      return { checks: keyFile === undefined ? checks : [...checks, secretsCheck(secrets)], secrets }
    } finally {
      await stopAgents(context, [{ dataDir, pid: started.pid }], waitMs, 'kill')
    }
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

async function compareState(
  client: Client,
  { meta, done }: BackupCheck,
  restored: Restored
): Promise<readonly Check[]> {
  const check = (name: string, found: unknown, expected: unknown): Check => ({
    check: name,
    found: String(found),
    expected: String(expected),
    ok: String(found) === String(expected)
  })
  const last = await client.log.show(meta.index)
  const { items } = await client.log.read({ from: meta.base.index + 1, limit: 1 })
  const status = await client.status()
  const members = await client.members()
  const { index } = await client.log.append({ type: 'backup.verified', payload: { through: meta.index } })
  return [
    check('hash chain of the history', last.hash, meta.chain),
    check('first entry', items[0]?.index, done.entries === 0 ? undefined : meta.base.index + 1),
    check('state hash before the restore', restored.stateHash, meta.stateHash),
    check('epoch', status.epoch, meta.epoch + 1),
    check('cluster', status.cluster?.id, meta.cluster.id),
    check('members', members.map(({ name }) => name).join(), 'verify'),
    check('old members given up', restored.lost, meta.members),
    check('an event is appended after the history', index > meta.index, true)
  ]
}

async function freePort(): Promise<number> {
  const server = createServer()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  await new Promise(resolve => server.close(resolve))
  return typeof address === 'object' && address !== null ? address.port : 0
}

export const backupRestore = defineCommand({
  name: 'backup restore',
  about: 'Create a cluster with one node from a backup.',
  details:
    'The new cluster has the complete log and starts a new epoch. From a repository, the command takes the newest ' +
    'backup and starts the agent; hivemind app restore then restores the volumes. A backup file does not contain ' +
    'guest disks. The data directory must be new, empty, or freed with hivemind agent reset, which keeps guest ' +
    'disks; a damaged backup leaves the directory unchanged. The old nodes, join tokens, access tokens and login ' +
    'links become invalid: an old node must join again after hivemind agent reset, and people need a new link. Roles ' +
    'that run on every node start with the agent, unless you use --paused. Your consumers, schedules and cron jobs ' +
    'wait for hivemind backup resume.',
  examples: [
    'hivemind backup restore s3:https://s3.example.com/backups --keys-file s3.env --recovery-key-file recovery.key',
    'hivemind backup restore monday.hivebak --data-dir ./new --name n1 --listen 10.0.0.5:7400',
    'hivemind backup restore monday.hivebak --data-dir ./drill --paused'
  ],
  operands: [{ name: 'SOURCE', about: 'A backup file, or the repository of hivemind backup enable.' }],
  isLocal: true,
  options: {
    ...restoreOptions,
    'keys-file': {
      kind: 'text',
      value: 'FILE',
      about: 'For S3: a file with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; - for stdin.'
    }
  },
  async run({ options, operands: [source = ''] }, context) {
    const found = statSync(source, { throwIfNoEntry: false })
    if (found?.isDirectory() ?? /^(s3|sftp):/.test(source)) {
      const openSource = await ROLE_CLIENTS.soleExtensionOf('backup restore')
      const repository = await openSource(context, {
        location: found === undefined ? source : resolve(source),
        keysFile: options['keys-file'],
        recoveryKeyFile: options['recovery-key-file']
      })
      return await restoreFromRepository(context, repository, options)
    }
    if (options['keys-file'] !== undefined)
      throw usageError('--keys-file needs a source such as s3:https://HOST/BUCKET')
    const restored = await restoreHere(context, 'backup-restore', resolve(source), options)
    showRestored(context, 'BackupRestored', restored, options['dry-run'])
    return EXIT.ok
  }
})

async function restoreFromRepository(
  context: Context,
  repository: BackupSource,
  given: RestoreGiven
): Promise<ExitCode> {
  const { recoveryKey } = repository
  context.io.cleansUp = true
  const directory = temporaryDirectory('restore', dirname(context.location.dataDir))
  let restored: Restored
  try {
    const file = await repository.download(directory)
    restored = await restoreHere(context, 'backup-restore', file, { ...given, recoveryKey, starts: true })
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
  const isWorking = !given['dry-run'] && !given.paused
  const work = isWorking ? await reassignRoles(context, restored) : restored.work
  showRestored(context, 'BackupRestored', { ...restored, work }, given['dry-run'])
  return isWorking ? await repository.reconnect(work.roles) : EXIT.ok
}

/** A role that named all old nodes gets all new ones, and one that named only some gets this node. */
async function reassignRoles(context: Context, { id, work }: Restored): Promise<Restored['work']> {
  const client = await context.client()
  for (const { role: name, namesAll } of work.namingNodes) {
    const nodes = { members: namesAll ? [] : [id], selector: '' }
    await client.call('role-update', { params: { name }, body: { nodes, reason: 'the nodes that it named are gone' } })
  }
  const moved = work.namingNodes.map(({ role }) => role)
  const rolesWithoutNode = work.rolesWithoutNode.filter(role => !moved.includes(role))
  return { ...work, roles: [...work.roles, ...moved], rolesWithoutNode }
}

export const backupResume = defineCommand({
  name: 'backup resume',
  about: 'Resume the consumers, schedules and cron jobs that a restore has put on hold.',
  details:
    'Run this only when the original cluster has stopped for good. A consumer with a store continues from the ' +
    'position in that store. The others may repeat work that the original cluster did after the backup, so the ' +
    'command lists them, and needs --accept for them.',
  examples: ['hivemind backup resume', 'hivemind backup resume --accept repeats:mailer/welcome'],
  operands: [],
  options: { 'dry-run': dryRunOption, reason: reasonOption },
  async run({ options: { 'dry-run': dryRun, reason } }, context) {
    const client = await context.client()
    const reply = await client.call('backup-resume', { body: { dryRun, ...reasonOf(reason) } })
    const { consumers, jobs, roles } = reply.item
    const resumed = workText({ consumers, jobs, 'any schedules of': roles })
    const verb = dryRun ? 'would resume' : 'resumed'
    context.output.show(resultOf(reply, () => (resumed === '' ? 'nothing is on hold' : `${verb} ${resumed}`)))
    return EXIT.ok
  }
})
