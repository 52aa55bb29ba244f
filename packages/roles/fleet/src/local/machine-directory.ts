/** Records of the machines, in files, so that they are found again after a restart of the role and on another node. */

import { mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { replaceFileSync } from '@hivemind/system'
import * as z from 'zod'

/** A machine is recorded before it is started, until nothing is left of it. */
const machineRecord = z.object({
  cluster: z.string(), machine: z.string(), address: z.string(),
  /** The bridge that connects it, if it has namespaces of its own. */
  bridge: z.string().optional()
})
export type MachineRecord = z.output<typeof machineRecord>

/** The names that the role gives to machines. */
const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/
const SUFFIX = '.machine.json'

export class MachineDirectory {
  readonly #directory: string

  constructor (directory: string) { this.#directory = directory }

  /** The data directory of its agent. */
  homeOf (machine: string): string { return join(this.#directory, machine) }

  read (): readonly MachineRecord[] {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    return readdirSync(this.#directory).filter(name => name.endsWith(SUFFIX)).map(name =>
      machineRecord.parse(JSON.parse(readFileSync(join(this.#directory, name), 'utf8'))))
  }

  add (record: MachineRecord): void {
    if (!NAME.test(record.machine)) throw new Error(`"${record.machine}" is no name of a machine`)
    replaceFileSync(this.#fileOf(record.machine), JSON.stringify(record))
  }

  remove (machine: string): void {
    rmSync(this.homeOf(machine), { recursive: true, force: true })
    rmSync(this.#fileOf(machine), { force: true })
  }

  #fileOf (machine: string): string { return `${this.homeOf(machine)}${SUFFIX}` }
}
