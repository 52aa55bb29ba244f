/**
 * The provider `local`, for tests and demos: each machine is an agent of this installation, with an address of its own.
 * If possible, it also has its own network, /etc and host name, so that roles may create accounts there. The provider
 * can be told to fail as real ones do.
 *
 * User data is meant for a new machine, so it is not run: only its `hivemind join` is used. Thus a pool that names this
 * provider by mistake changes nothing on the node that holds the role.
 */
import { randomInt } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { type Instance, type Order, type Provider, ProviderError } from '@hivemind/clouds'
import { readIfAny, replaceFileSync } from '@hivemind/system'
import * as z from 'zod'
import { chooseIsolation, type IsolationSetting } from './isolation.ts'
import { joinIn } from './join-command.ts'
import { killProcesses, startMachine } from './machine-processes.ts'
import { type Bridge, loopbackAddresses, makeBridge, networkOf, planBridge, removeBridge } from './network.ts'

export interface LocalOptions extends Faults {
  /** Where the machines are. All nodes that may hold the role are on this computer, and use the same. */
  readonly directory: string
  /** The program `hivemind`, and arguments before those of the command. */
  readonly command: readonly string[]
  readonly isolation?: IsolationSetting
}

const MACHINES_MAX = 50

const refuse = (message: string): ProviderError => new ProviderError(`local: ${message}`, { refused: true })
const instanceOf = ({ machine }: MachineRecord): Instance => ({ id: machine, machine })

export const local = (options: LocalOptions): Provider => withFaults(machinesIn(options), options.directory, options)

function machinesIn({ directory, command, isolation: setting = 'auto' }: LocalOptions): Provider {
  const machines = new MachineDirectory(directory)
  /**
   * Remove a machine's record, and its bridge if that is unused. This is synchronous, so no new machine can come in
   * between.
   */
  const forget = ({ machine, bridge }: MachineRecord): void => {
    const isUsed = machines.read().some(other => other.machine !== machine && other.bridge === bridge)
    if (bridge !== undefined && !isUsed) removeBridge(bridge)
    machines.remove(machine)
  }
  return {
    list: async cluster =>
      machines
        .read()
        .filter(record => record.cluster === cluster)
        .map(instanceOf),
    async create({ cluster, machine, userData }: Order) {
      const join = joinIn(userData, loopbackAddresses())
      if (typeof join === 'string') throw refuse(join)
      const present = machines.read()
      if (present.length >= MACHINES_MAX) throw refuse(`the limit of ${present.length} machines is reached`)
      let record: MachineRecord | undefined
      try {
        const { kind, reason } = chooseIsolation(setting, join)
        const network = kind === 'namespaces' ? planBridge(directory) : null
        record = {
          cluster,
          machine,
          address: freeAddress(present, network),
          ...(network && { bridge: network.bridge })
        }
        machines.add(record)
        if (network !== null) makeBridge(network)
        await startMachine({ command, join, machine, address: record.address, home: machines.homeOf(machine), network })
        return { ...instanceOf(record), reason }
      } catch (error) {
        if (record !== undefined) forget(record)
        throw refuse((error as Error).message)
      }
    },
    async delete(id) {
      const record = machines.read().find(({ machine }) => machine === id)
      if (record === undefined) return
      await killProcesses(machines.homeOf(id))
      forget(record)
    }
  }
}

/** Choose an unused address. It is random, so that it rarely collides with another fleet on this computer. */
function freeAddress(present: readonly MachineRecord[], network: Bridge | null): string {
  const address =
    network === null
      ? `127.${randomInt(64, 128)}.${randomInt(256)}.${randomInt(1, 255)}`
      : `${networkOf(network.gateway)}.${randomInt(2, 255)}`
  return present.some(record => record.address === address) ? freeAddress(present, network) : address
}

export interface Faults {
  readonly soldOut?: readonly string[] | undefined
  readonly failEvery?: number | undefined
}

const RETRY_MS = 1_000

/**
 * Add the configured faults to a provider. Calls fail with 429 and 500 in turn, and every second call that fails with
 * 500 has been carried out all the same.
 */
export function withFaults(provider: Provider, directory: string, { soldOut = [], failEvery }: Faults): Provider {
  async function call<Value>(request: () => Promise<Value>): Promise<Value> {
    const failure = failEvery === undefined ? 0 : countCall(directory) / failEvery
    if (failure === 0 || !Number.isInteger(failure)) return await request()
    if (failure % 2 === 1)
      throw new ProviderError('local: 429 too many requests', { refused: true, status: 429, retryMs: RETRY_MS })
    if (failure % 4 === 0) await request()
    throw new ProviderError('local: 500 internal error', { status: 500 })
  }
  return {
    ...provider,
    list: async cluster => await call(async () => await provider.list(cluster)),
    delete: async id => await call(async () => await provider.delete(id)),
    create: async order =>
      await call(async () => {
        if (!soldOut.includes(order.size)) return await provider.create(order)
        throw new ProviderError(`local: size ${order.size} is sold out`, { refused: true })
      })
  }
}

/** Calls are counted in a file, because the provider is opened again in each round, and by each holder. */
function countCall(directory: string): number {
  const file = join(directory, 'calls')
  const calls = (Number(readIfAny(file)) || 0) + 1
  mkdirSync(directory, { recursive: true, mode: 0o700 })
  replaceFileSync(file, String(calls), { durable: false })
  return calls
}

/** A machine is recorded before it is started, until nothing is left of it. */
const machineRecord = z.object({
  cluster: z.string(),
  machine: z.string(),
  address: z.string(),
  /** The bridge that connects it, if it has namespaces of its own. */
  bridge: z.string().optional()
})
type MachineRecord = z.output<typeof machineRecord>

/** The names that the role gives to machines. */
const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/
const SUFFIX = '.machine.json'

/** The records are files, so that the machines are found again after a restart of the role, and on another node. */
export class MachineDirectory {
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  /** The data directory of its agent. */
  homeOf(machine: string): string {
    return join(this.#directory, machine)
  }

  read(): readonly MachineRecord[] {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    return readdirSync(this.#directory)
      .filter(name => name.endsWith(SUFFIX))
      .map(name => machineRecord.parse(JSON.parse(readFileSync(join(this.#directory, name), 'utf8'))))
  }

  add(record: MachineRecord): void {
    if (!NAME.test(record.machine)) throw new Error(`"${record.machine}" is not a valid machine name`)
    replaceFileSync(this.#fileOf(record.machine), JSON.stringify(record))
  }

  remove(machine: string): void {
    rmSync(this.homeOf(machine), { recursive: true, force: true })
    rmSync(this.#fileOf(machine), { force: true })
  }

  #fileOf(machine: string): string {
    return `${this.homeOf(machine)}${SUFFIX}`
  }
}
