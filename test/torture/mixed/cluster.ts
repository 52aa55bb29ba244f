/** The three machines of a mixed run, and how they are set up. Call `enterOwnNetwork` first. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Machine } from '../../rig/hosts/machine/machine.ts'
import { Network } from '../../rig/hosts/network.ts'
import { type Cleanup, expectOk, runSystem } from '../../rig/index.ts'
import { NODES } from './steps.ts'
import { APP, composeFile, DNS_NODE, imageArchive, roleSource, SSH_NODE, USER } from './workload.ts'

/** The host of this process. */
export const OWN = 'client'
/** This process has a network of its own, so the ports are free. */
export const OUTSIDE_PORT = 9_000
export const SECONDARY_PORT = 9_053
const SETUP_SECONDS = 300

export class Cluster {
  readonly network: Network
  /** The address of the server that this process runs for the worker, the ssh user and notices. */
  readonly outside: string
  readonly #machines = new Map<string, Machine>()
  readonly #cleanup: Cleanup
  readonly #folder: string
  readonly #program: string | undefined
  #clockOffsetSeconds = 0

  /**
   * @param program - `hivemind` of another release
   * @param moreHosts - for machines beside the voters
   */
  constructor(cleanup: Cleanup, folder: string, program?: string, moreHosts: readonly string[] = []) {
    this.#program = program
    this.#cleanup = cleanup
    this.#folder = folder
    this.network = new Network(cleanup, [...NODES, OWN, ...moreHosts], OWN)
    this.outside = `${this.network.ip(OWN)}:${OUTSIDE_PORT}`
  }

  machine(name: string): Machine {
    const found = this.#machines.get(name)
    if (found === undefined) throw new Error(`there is no machine "${name}"`)
    return found
  }

  path(name: string): string {
    return join(this.#folder, name)
  }

  /** @returns its path */
  write(name: string, content: string | Uint8Array): string {
    mkdirSync(dirname(this.path(name)), { recursive: true })
    writeFileSync(this.path(name), content, { mode: 0o600 })
    return this.path(name)
  }

  writeRelease(variant: string, version: string): string {
    return this.write('shop/compose.yaml', composeFile(variant, version, this.outside))
  }

  writeRole(version: string): string {
    return dirname(this.write('role/index.ts', roleSource(version, this.path('acts'))))
  }

  /** A command that prepares something, and is not under test. @returns its output @throws when it fails */
  async prepare(node: string, line: string, ...more: readonly string[]): Promise<string> {
    const words = [...line.split(' '), ...more, '--timeout', '60s']
    return expectOk(await this.machine(node).type(words, SETUP_SECONDS)).stdout
  }

  /** It takes the place of an earlier machine of that name, which must be off. */
  async addMachine(name: string): Promise<void> {
    this.#machines.set(name, new Machine(this.#cleanup, this.network, this.#folder, name, this.#program))
    this.machine(name).setClock(this.#clockOffsetSeconds)
    await this.machine(name).bootFirst()
  }

  /** Shift the clocks of all machines, also of those that are added later. */
  setClocks(offsetSeconds: number): void {
    this.#clockOffsetSeconds = offsetSeconds
    for (const machine of this.#machines.values()) machine.setClock(offsetSeconds)
  }

  /** Create a token on a member. @returns the words after `join` for the new voter */
  async invite(name: string, via: string, ...more: readonly string[]): Promise<readonly string[]> {
    const { token } = JSON.parse(await this.prepare(via, 'join-token create --voter -o json', ...more)).item
    const own = ['--listen', this.network.address(name), '--token-file', this.write('join.token', token)]
    return [this.network.address(via), '--voter', ...own, ...more]
  }

  /** The key of the ssh user is in the file of that name. */
  async addUser(name: string, ...options: readonly string[]): Promise<void> {
    runSystem('ssh-keygen', '-q', '-t', 'ed25519', '-N', '', '-f', this.path(name))
    await this.prepare(NODES[0], `user add ${name}`, readFileSync(this.path(`${name}.pub`), 'utf8').trim(), ...options)
  }

  /** Boot the voters, and let them form a cluster without roles. */
  async form(): Promise<void> {
    const [first, ...others] = NODES
    await Promise.all(NODES.map(async name => await this.addMachine(name)))
    await this.prepare(first, `init --cluster mixed --name ${first} --listen ${this.network.address(first)}`)
    for (const name of others) await this.prepare(name, `join --name ${name}`, ...(await this.invite(name, first)))
    this.write('recovery.key', JSON.parse(await this.prepare(first, 'secret rotate -o json')).item.recoveryKey)
  }

  /** @param options - of `role enable hypervisor` */
  async enableContainers(...options: readonly string[]): Promise<void> {
    await this.prepare(NODES[0], 'role enable hypervisor', ...options)
    await this.prepare(NODES[0], `image import ${APP}`, this.write('image.tar', imageArchive()))
  }

  async enableBackups(): Promise<void> {
    const repository = this.path('repository')
    mkdirSync(repository)
    await this.prepare(NODES[0], 'backup enable', repository, '--recovery-key-file', this.path('recovery.key'))
  }

  /** @param version - of the shop and of the role */
  async start(version: string): Promise<void> {
    const type = this.prepare.bind(this, NODES[0])
    await this.form()
    const deploy = async (): Promise<void> => {
      await this.enableContainers()
      await type('apply --yes -f', this.writeRelease('good', version))
    }
    const enableOthers = async (): Promise<void> => {
      await this.enableBackups()
      const secondary = this.network.ip(OWN)
      await type(
        `role enable dns --on ${DNS_NODE} --set clients=0.0.0.0/0`,
        '--set',
        `transfer.allow=${secondary}`,
        '--set',
        `transfer.notify=${secondary}:${SECONDARY_PORT}`
      )
      await type(`role enable ssh-proxy --on ${SSH_NODE} --set targets=${this.outside}`)
      await this.addUser(USER)
      await type('role enable', this.writeRole(version))
    }
    await Promise.all([deploy(), enableOthers()])
  }
}
