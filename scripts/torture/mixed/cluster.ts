/** The three machines of a mixed run, and how they are set up. Call `enterOwnNetwork` first. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { type Cleanup, runSystem } from '../../../test/support/cleanup.ts'
import { expectOk } from '../../../test/support/fleet.ts'
import { Network } from '../../../test/support/host-network.ts'
import { Machine } from './machine/machine.ts'
import { NODES } from './steps.ts'
import { APP, composeFile, DNS_NODE, imageArchive, roleSource, SSH_NODE, USER } from './workload.ts'

const OWN = 'client'
/** This process has a network of its own, so the port is free. */
export const OUTSIDE_PORT = 9_000
const SETUP_SECONDS = 300

export class Cluster {
  readonly network: Network
  /** The address of the server that this process runs for the worker, the ssh user and notices. */
  readonly outside: string
  readonly #machines = new Map<string, Machine>()
  readonly #cleanup: Cleanup
  readonly #folder: string

  constructor (cleanup: Cleanup, folder: string) {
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
    this.#machines.set(name, new Machine(this.#cleanup, this.network, this.#folder, name))
    await this.machine(name).bootFirst()
  }

  /** Create a token on a member. @returns the words after `join` for the new voter */
  async invite (name: string, via: string, ...more: readonly string[]): Promise<readonly string[]> {
    const { token } = JSON.parse(await this.prepare(via, 'join-token create --voter -o json', ...more)).item
    const own = ['--listen', this.network.address(name), '--token-file', this.write('join.token', token)]
    return [this.network.address(via), '--voter', ...own, ...more]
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
    runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', this.path(USER))
    const deploy = async (): Promise<void> => {
      await type('role enable hypervisor')
      await type(`image import ${APP}`, this.write('image.tar', imageArchive()))
      await type('apply --yes -f', this.writeRelease('good', version))
    }
    const enableOthers = async (): Promise<void> => {
      const keyFile = this.write('recovery.key', recoveryKey)
      await type('backup enable', this.path('repository'), '--recovery-key-file', keyFile)
      await type(`role enable dns --on ${DNS_NODE} --set clients=0.0.0.0/0`)
      await type(`role enable ssh-proxy --on ${SSH_NODE} --set targets=${this.outside}`)
      await type(`user add ${USER}`, readFileSync(this.path(`${USER}.pub`), 'utf8').trim())
      await type('role enable', this.writeRole(version))
    }
    await Promise.all([deploy(), enableOthers()])
  }
}
