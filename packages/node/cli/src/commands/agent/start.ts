/** `hivemind agent start`. */
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, defineCommand, errorOf } from '@hivemind/command'
import {
  addPeers, type AgentSettings, assertNotRemoved, changeAddresses, readSettings, rejoinIfStale, runningPid
} from '@hivemind/command/local-agent'
import { addressOptions, addressSettings, checkedAddresses, checkFree } from '../../agent/address-options.ts'
import { waitUntilAnswering } from '../../agent/first-start.ts'
import { startAgent } from '../../agent/start.ts'

export const agentStart = defineCommand({
  name: 'agent start',
  about: 'Start the agent in the background.',
  details: 'If systemd has the service hivemind for the data directory, this starts the service. Otherwise the ' +
    'agent logs to agent.log in the data directory, and keeps three older files of 16 MiB. If it is ' +
    'already running, only --peer has an effect. With --listen or --advertise, it gets new addresses and announces ' +
    'them to the other nodes.',
  examples: ['hivemind agent start --data-dir ./b', 'hivemind agent start --listen 10.0.0.9:7400',
    'hivemind agent start --peer 10.0.0.7:7400,10.0.0.8:7400'],
  operands: [],
  isLocal: true,
  options: {
    ...addressOptions,
    peer: {
      kind: 'text', value: 'ADDR', repeats: ',',
      about: 'Addresses of other members, as host:port[,host:port], after a recovery or when several voters have ' +
        'moved or were replaced. You vouch for these members: until it has caught up with a leader, this node ' +
        'believes what they say about the cluster. Also for a running agent. One that ended with HIVE_EPOCH_STALE ' +
        'archives its log, and joins again through them.'
    },
    wait: { kind: 'duration', value: 'TIME', default: '30s', about: 'Maximum time to wait until the agent answers.' }
  },
  async run ({ options: { wait, listen, advertise, peer } }, context) {
    const { dataDir } = context.location
    const { name } = readSettings(dataDir)
    const running = runningPid(dataDir)
    if (running === null) assertNotRemoved(dataDir)
    if (listen !== undefined || advertise !== undefined)
      await moveAgent(dataDir, addressSettings({ listen, advertise }), running)
    if (peer !== undefined) addPeers(dataDir, checkedAddresses(peer, '--peer'))
    const archive =
      peer === undefined || running !== null ? null : rejoinIfStale(dataDir, checkedAddresses(peer, '--peer'))
    if (archive !== null)
      context.progress.hint(`${name} has the log of an earlier epoch: it moves it to ${archive}, and joins again`)
    const pid = running ?? (await startAndWait(context, dataDir, wait))
    const told = peer === undefined || running === null
      ? ''
      : `\nyou vouched for ${checkedAddresses(peer, '--peer').join(', ')}: if ${name} has no leader, it asks there now`
    context.output.show({
      kind: 'AgentStarted',
      item: { name, pid, dataDir, already: running !== null },
      text: () => `agent ${name} ${running === null ? 'started' : 'is already running'}, pid ${pid}${told}`
    })
    return EXIT.ok
  }
})

/** @throws {HivemindError} HIVE_CLI_USAGE, HIVE_CLI_TAKEN; nothing was changed */
async function moveAgent (
  dataDir: string, addresses: Pick<AgentSettings, 'listen' | 'advertise'>, running: number | null
): Promise<void> {
  if (running !== null) {
    const hint = `Stop it first: hivemind agent stop --data-dir ${dataDir}`
    throw new HivemindError(errorOf('HIVE_CLI_TAKEN', `the agent in ${dataDir} is running, pid ${running}`, { hint }))
  }
  await checkFree(addresses.listen ?? [])
  changeAddresses(dataDir, addresses)
}

async function startAndWait (context: Context, dataDir: string, waitMs: number): Promise<number> {
  const started = await startAgent(dataDir)
  await waitUntilAnswering(context, dataDir, started, waitMs)
  return started.pid
}
