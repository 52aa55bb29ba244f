/** `hivemind backup verify`. */
import { rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { dirname, join, resolve } from 'node:path'
import type { Client } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, errorOf, temporaryDirectory, usageError } from '@hivemind/command'
import { stopAgents } from '@hivemind/command/local-agent'
import { formatDuration, sign } from '@hivemind/command/output'
import { waitUntilAnswering, waitUntilLeading } from '../../agent/first-start.ts'
import { startAgent } from '../../agent/start.ts'
import { verifyApplication } from '../application/restores/verify.ts'
import { type BackupCheck, checkBackup } from './backup-text.ts'
import { type Restored, restore } from './restore-options.ts'

interface Check { readonly check: string, readonly found: string, readonly expected: string, readonly ok: boolean }

export const backupVerify = defineCommand({
  name: 'backup verify',
  about: 'Test a backup by restoring it to a temporary cluster or application.',
  details: 'The temporary cluster runs on 127.0.0.1, runs no roles or jobs, and is deleted afterwards. With the ' +
    'recovery key, every secret is decrypted too.',
  examples: [
    'hivemind backup verify monday.hivebak',
    'hivemind backup verify monday.hivebak --recovery-key-file recovery.key',
    'hivemind backup verify --app shop'
  ],
  operands: [{ name: 'FILE', about: 'Backup file.', optional: true }],
  options: {
    app: {
      kind: 'text', value: 'APP',
      about: 'Instead of a file: restore this application into an isolated copy, which must pass its health checks.'
    },
    'recovery-key-file': { kind: 'text', value: 'FILE', about: 'File with the recovery key to test; - for stdin.' },
    wait: {
      kind: 'duration',
      value: 'TIME',
      default: '60s',
      about: 'Maximum time to wait until the temporary cluster works.'
    }
  },
  async run ({ options: { app, wait, 'recovery-key-file': keyFile }, operands: [given = ''] }, context) {
    if ((app === undefined) === (given === '')) throw usageError('backup verify needs either a FILE or --app APP')
    if (app !== undefined && keyFile !== undefined) throw usageError('--recovery-key-file tests a FILE, not --app')
    if (app !== undefined) return await verifyApplication(context, app)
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
      context.progress.print(`warning: ${secrets.unreadable.length} secrets were not tested. They need ` +
        `${keysText(secrets.keys)}: add --recovery-key-file FILE`)
    }
    if (failed.length === 0) return EXIT.ok
    const [{ check, found, expected } = { check: '', found: '', expected: '' }] = failed
    throw new HivemindError(errorOf('HIVE_CLI_VERIFY', `${check}: found ${found}, expected ${expected}`))
  }
})

const keysText = (keys: number): string =>
  keys === 1 ? 'the recovery key' : `${keys} recovery keys, one a line, since a rotation was unfinished`

function secretsCheck ({ readable, unreadable, keys }: Restored['secrets']): Check {
  const all = readable + unreadable.length
  const ok = readable === all
  const found = `${readable} of ${all}${ok ? '' : `; they need ${keysText(keys)}`}`
  return { check: 'secrets that the recovery key decrypts', found, expected: `${all} of ${all}`, ok }
}

/** Restore the backup, start the agent, compare the state, stop it and clean up. */
async function testRestore (
  context: Context, file: string, keyFile: string | undefined, checked: BackupCheck, waitMs: number
): Promise<{ readonly checks: readonly Check[], readonly secrets: Restored['secrets'] }> {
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

async function compareState (
  client: Client, { meta, done }: BackupCheck, restored: Restored
): Promise<readonly Check[]> {
  const check = (name: string, found: unknown, expected: unknown): Check =>
    ({ check: name, found: String(found), expected: String(expected), ok: String(found) === String(expected) })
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

async function freePort (): Promise<number> {
  const server = createServer()
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  await new Promise(resolve => server.close(resolve))
  return typeof address === 'object' && address !== null ? address.port : 0
}
