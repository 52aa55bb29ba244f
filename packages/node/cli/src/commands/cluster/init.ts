/** `hivemind init`: creates a cluster, and starts its first agent on this machine. */
import { EXIT, type ExitCode, shellWord } from '@hivemind/base'
import { type Context, defaultDataDir, defineCommand, usageError } from '@hivemind/command'
import { type AgentSettings, assertUnused, writeSettings } from '@hivemind/command/local-agent'
import { formatDuration } from '@hivemind/command/output'
import { saveRecoveryKey, showRecoveryKey } from '../../access/recovery-key.ts'
import { newKeyFile, newKeyFileOption, type RecoveryKeyFile } from '../../access/recovery-key-file.ts'
import { checkFree, defaultAddress } from '../../agent/address-options.ts'
import {
  checkedName,
  cleanUpAndThrow,
  newAgentOptions,
  settingsFrom,
  startNewAgent,
  waitUntilAnswering,
  waitUntilLeading
} from '../../agent/first-start.ts'
import { runAgent } from '../../agent/start.ts'

export const init = defineCommand({
  name: 'init',
  about: 'Create a cluster with this node as its first voter.',
  details:
    'This writes agent.json to the data directory and starts the agent in the background. Add other nodes with ' +
    'hivemind join.',
  examples: [
    'hivemind init --name a --data-dir ./a --listen 127.0.0.1:7400',
    'hivemind init --cluster prod-ams --recovery-key-file recovery.key',
    'hivemind init --foreground'
  ],
  operands: [],
  isLocal: true,
  options: {
    ...newAgentOptions,
    cluster: { kind: 'text', value: 'NAME', default: 'hivemind', about: 'Name of the cluster, a DNS label.' },
    'recovery-key-file': newKeyFileOption,
    foreground: { kind: 'flag', about: 'Run the agent in the foreground.' },
    wait: {
      kind: 'duration',
      value: 'TIME',
      default: '30s',
      about: 'Maximum time to wait until the agent becomes leader.'
    }
  },
  async run({ options }, context) {
    const settings = settingsFrom(options, { type: 'init', cluster: checkedName(options.cluster) })
    if (options.foreground) {
      if (options['recovery-key-file'] !== undefined)
        throw usageError(
          '--foreground makes no recovery key',
          'Leave out --recovery-key-file, and later run: hivemind secret rotate --recovery-key-file FILE'
        )
      await checkFree(settings.listen ?? [defaultAddress()])
      writeSettings(context.location.dataDir, settings, null)
      return runAgent(context.location.dataDir)
    }
    assertUnused(context.location.dataDir) // If the line is typed twice, this is the cause, and not the file.
    const keyFile = newKeyFile(options['recovery-key-file'])
    return await createCluster(context, settings, options.wait, keyFile).catch((error: unknown) => {
      keyFile?.abandon(true)
      throw error
    })
  }
})

async function createCluster(
  context: Context,
  settings: AgentSettings,
  waitMs: number,
  keyFile: RecoveryKeyFile | undefined
): Promise<ExitCode> {
  const { dataDir } = context.location
  const { progress, output } = context
  const began = performance.now()
  const started = await startNewAgent(dataDir, settings, null)
  try {
    const client = await waitUntilAnswering(context, dataDir, started, waitMs)
    const status = await waitUntilLeading(context, dataDir, started, client, waitMs)
    const founded = await client.call('secret-found', { body: {} })
    progress.done(`${settings.name} is the leader, after ${formatDuration(performance.now() - began)}`)
    const recoveryKey = saveRecoveryKey(context, founded.item.recoveryKey, keyFile)
    const item = {
      cluster: status.cluster,
      id: status.id,
      name: status.name,
      epoch: status.epoch,
      term: status.term,
      index: status.appliedIndex,
      listen: status.agent.listen,
      advertise: status.agent.advertise,
      dataDir,
      addr: client.addr,
      pid: started.pid,
      recoveryKey
    }
    output.show({
      kind: 'ClusterCreated',
      item,
      text: () =>
        `cluster ${status.cluster?.name} (${status.cluster?.id}) epoch ${status.epoch}\nagent ${status.name}, pid ` +
        `${started.pid}, ${status.agent.advertise.join(', ')}, ${dataDir}`
    })
    showRecoveryKey(context, recoveryKey, 'first')
    if (output.form === 'table') suggestJoining(context, status.agent.advertise[0])
    return keyFile === undefined || keyFile.isWritten ? EXIT.ok : EXIT.partial
  } catch (error) {
    return cleanUpAndThrow(dataDir, started, error)
  }
}

function suggestJoining({ location: { dataDir }, io, progress }: Context, address: string | undefined): void {
  const isDefault = dataDir === defaultDataDir(io.env)
  const where = isDefault ? '' : ` --data-dir ${shellWord(dataDir)}`
  progress.hint(`next: hivemind join-token create --voter --uses 2${where}`)
  progress.hint(
    `      on two other nodes: hivemind join ${shellWord(address ?? 'ADDRESS')} --voter --token TOKEN` +
      (isDefault ? '' : ' --name NAME --data-dir DIR')
  )
}
