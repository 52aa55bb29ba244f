/** A voter and two machines with networks of their own, which are all hypervisors. */
import { HivemindError } from '@hivemind/base'
import { type Context, dial, errorOf, pause, socketAddr, throwIfInterrupted } from '@hivemind/command'
import { choosePorts, planLab } from '../cluster/lab-file.ts'
import { runCommand, startLab } from '../cluster/start.ts'
import { machinesOf } from './directory.ts'
import { poolOptions } from './pool-options.ts'

const MACHINES = 2
const START_MS = 120_000
const POLL_MS = 250

/**
 * The role `fleet` makes the machines, which may still be on their way when this returns.
 *
 * @param host - address of the voter
 * @returns its data directory
 */
export async function startHosts(context: Context, dir: string, host: string): Promise<string> {
  const agents = planLab(dir, 1, 0, await choosePorts(0, 1), host)
  await startLab(context, dir, agents)
  const { name: voter = '', dataDir = '' } = agents[0] ?? {}
  const run = async (...words: readonly string[]): Promise<unknown> =>
    await runCommand(context, [...words, '--data-dir', dataDir])
  const local = {
    directory: machinesOf(dir),
    command: [process.execPath, process.argv[1] ?? ''],
    isolation: 'namespaces'
  }
  await run('role', 'enable', 'hypervisor', '--config', JSON.stringify({ reservedMiB: 0 }))
  await run('role', 'enable', 'fleet', '--on', voter, '--config', JSON.stringify({ providers: { local } }))
  await run('pool', 'add', 'hosts', ...poolOptions({ minimum: MACHINES, maximum: MACHINES }))
  return dataDir
}

/** Wait until the role `hypervisor` is ready on all three nodes. */
export async function awaitHosts({ globals, io: { stop }, progress }: Context, dataDir: string): Promise<void> {
  const client = await dial(socketAddr(dataDir), globals.timeout)
  const countReady = async (): Promise<number> =>
    await client.call('role-nodes', { params: { name: 'hypervisor' } }).then(
      ({ items }) => items.filter(({ here }) => here?.state === 'ready').length,
      () => 0
    )
  const endMs = performance.now() + START_MS
  progress.step(`waiting for ${MACHINES} more nodes`)
  try {
    while ((await countReady()) <= MACHINES) {
      if (performance.now() > endMs) {
        const message = `the nodes are not ready after ${START_MS / 1_000} s`
        const hint = 'Try again when this machine is less busy.'
        throw new HivemindError(errorOf('HIVE_CLI_WAIT_OVER', message, { hint }))
      }
      await pause(POLL_MS, stop)
      throwIfInterrupted(stop, 'Everything is being stopped.')
    }
  } finally {
    client.close()
  }
  progress.done(`${MACHINES + 1} nodes are ready`)
}
