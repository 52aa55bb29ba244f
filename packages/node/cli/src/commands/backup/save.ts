/** `hivemind backup save`. */
import { createReadStream, existsSync, rmSync, statSync } from 'node:fs'
import { open, rename } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { EXIT, type ExitCode, formatSize, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, errorOf, temporaryDirectory, throwIfInterrupted } from '@hivemind/command'
import { runningPid, runOffline } from '@hivemind/command/local-agent'
import { showFileResult, standardOutput, STDOUT } from '@hivemind/command/output'
import { backupText, checkBackup } from './backup-text.ts'

export const backupSave = defineCommand({
  name: 'backup save',
  about: 'Save the log and the state of an agent to a backup file.',
  details: 'This works with a running agent, with or without a quorum, or with the data directory of a stopped one. ' +
    'The file gets its name only after it was verified. Existing files are not overwritten. For stdout, it is ' +
    'first saved and verified in a temporary directory.',
  examples: [
    'hivemind backup save monday.hivebak', 'hivemind backup save /backup/a.hivebak --data-dir ./a',
    'hivemind backup save - | ssh vault \'cat > monday.hivebak\''
  ],
  operands: [{ name: 'FILE', about: 'New backup file, or - for stdout.' }],
  options: {},
  async run ({ operands: [given = ''] }, context) {
    if (given === STDOUT) return await saveToStdout(context)
    const file = resolve(given)
    if (existsSync(file))
      throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `${file} exists`, { hint: 'Choose another file name.' }))
    const part = `${file}.${process.pid}.part`
    try {
      await save(context, part)
      const checked = await checkBackup(context, part)
      await rename(part, file)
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
async function saveToStdout (context: Context): Promise<ExitCode> {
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

async function save (context: Context, part: string): Promise<void> {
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
      context.progress.step(`saving, ${formatSize(bytes)}`)
    }
    await out.sync()
  } finally {
    await out.close()
  }
  if (statSync(part).size === 0)
    throw new HivemindError(errorOf('HIVE_CLI_UNEXPECTED', 'the agent returned an empty backup'))
}
