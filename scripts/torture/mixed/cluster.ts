/** The three machines of a mixed run, and how they are set up. Call `enterOwnNetwork` first. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type Cleanup, runSystem } from '../../../test/support/cleanup.ts'
import { expectOk } from '../../../test/support/fleet.ts'
import { Network } from '../../../test/support/host-network.ts'
import { Machine } from './machine/machine.ts'
import { NODES } from './steps.ts'
import { APP, composeFile, DNS_NODE, imageArchive, roleSource, SSH_NODE, USER } from './workload.ts'

/** The host of this process. */
export const OWN = 'client'
/** This process has a network of its own, so the ports are free. */
export const [OUTSIDE_PORT, SECONDARY_PORT] = [9_000, 9_053]
const SETUP_SECONDS = 300

export class Cluster {
  readonly network: Network
  /** The address of the server that this process runs for the worker, the ssh user and notices. */
  readonly outside: string
  readonly #machines = new Map<string, Machine>()
  readonly #cleanup: Cleanup
  readonly #folder: string
  readonly #program: string | undefined

  /** @param program - `hivemind` of another release */
  constructor (cleanup: Cleanup, folder: string, program?: string) {
    this.#program = program
    this.#cleanup = cleanup
    this.#folder = folder
    this.network = new Network(cleanup, [...NODES, OWN], OWN)
    this.outside = `${this.network.ip(OWN)}:${OUTSIDE_PORT}`
  }

  machine (name: string): Machine {
    const found = this.#machines.get(name)
    if (found === undefined) throw new Error(`there is no machine "${name}"`)
    return found
  }

  path (name: string): string { return join(this.#folder, name) }

  /** @returns its path */
  write (name: string, content: string | Uint8Array): string {
    mkdirSync(dirname(this.path(name)), { recursive: true })
    writeFileSync(this.path(name), content, { mode: 0o600 })
    return this.path(name)
  }

  writeRelease (variant: string, version: string): string {
    return this.write('shop/compose.yaml', composeFile(variant, version, this.outside))
  }

  writeRole (version: string): string {
    return dirname(this.write('role/index.ts', roleSource(version, this.path('acts'))))
  }

  /** A command that prepares something, and is not under test. @returns its output @throws when it fails */
  async prepare (node: string, line: string, ...more: readonly string[]): Promise<string> {
    const words = [...line.split(' '), ...more, '--timeout', '60s']
    return expectOk(await this.machine(node).type(words, SETUP_SECONDS)).stdout
  }

  /** It takes the place of an earlier machine of that name, which must be off. */
  async addMachine (name: string): Promise<void> {
    this.#machines.set(name, new Machine(this.#cleanup, this.network, this.#folder, name, this.#program))
    await this.machine(name).bootFirst()
  }

  /** Create a token on a member. @returns the words after `join` for the new voter */
  async invite (name: string, via: string, ...more: readonly string[]): Promise<readonly string[]> {
    const { token } = JSON.parse(await this.prepare(via, 'join-token create --voter -o json', ...more)).item
    const own = ['--listen', this.network.address(name), '--token-file', this.write('join.token', token)]
    return [this.network.address(via), '--voter', ...own, ...more]
  }

  /** The key of the ssh user is in the file of that name. */
  async addUser (name: string): Promise<void> {
    runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', this.path(name))
    await this.prepare(NODES[0], `user add ${name}`, readFileSync(this.path(`${name}.pub`), 'utf8').trim())
  }

  /** @param version - of the shop and of the role */
  async start (version: string): Promise<void> {
    const [first, ...others] = NODES
    const type = this.prepare.bind(this, first)
    await Promise.all(NODES.map(async name => await this.addMachine(name)))
    await type(`init --cluster mixed --name ${first} --listen ${this.network.address(first)}`)
    for (const name of others) await this.prepare(name, `join --name ${name}`, ...await this.invite(name, first))
    const { recoveryKey } = JSON.parse(await type('secret rotate -o json')).item
    mkdirSync(this.path('repository'))
    const deploy = async (): Promise<void> => {
      await type('role enable hypervisor')
      await type(`image import ${APP}`, this.write('image.tar', imageArchive()))
      await type('apply --yes -f', this.writeRelease('good', version))
    }
    const enableOthers = async (): Promise<void> => {
      const keyFile = this.write('recovery.key', recoveryKey)
      await type('backup enable', this.path('repository'), '--recovery-key-file', keyFile)
      const secondary = this.network.ip(OWN)
      await type(`role enable dns --on ${DNS_NODE} --set clients=0.0.0.0/0`,
        '--set', `transfer.allow=${secondary}`, '--set', `transfer.notify=${secondary}:${SECONDARY_PORT}`)
      await type(`role enable ssh-proxy --on ${SSH_NODE} --set targets=${this.outside}`)
      await this.addUser(USER)
      await type('role enable', this.writeRole(version))
    }
    await Promise.all([deploy(), enableOthers()])
  }
}
