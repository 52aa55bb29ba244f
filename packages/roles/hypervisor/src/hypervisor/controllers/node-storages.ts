/** The directory of the role on this node, and the storages that its settings name. */

import { join } from 'node:path'
import type { Context, Problem } from '@hivemind/role'
import { factName, GUESTS } from '../../shared/facts.ts'
import type { Config } from '../config.ts'
import { Directories } from '../os/directories.ts'
import { ensureDirectory } from '../os/polled-files.ts'
import { StorageWatch } from '../os/storage-watch.ts'
import { measureStorages, type Storage } from '../os/storages.ts'
import { unusedDirectoryProblem } from '../problems.ts'
import type { View } from '../view.ts'

export class NodeStorages {
  readonly #config: () => Config
  readonly #watch = new StorageWatch()
  #directories: Directories | null = null
  #followsSetting = true

  constructor(config: () => Config) {
    this.#config = config
  }

  /** @throws when the directory has lost its content, as when its disk is not mounted */
  findDirectory({ here }: View, { config: { directory }, publish, report }: Context<Config, View>): void {
    try {
      this.#directories ??= new Directories()
      this.#followsSetting = this.#directories.change(directory)
      if (!this.#followsSetting)
        report(`the "directory" setting is not used yet: this node has guests in ${this.directory}`)
    } catch (error) {
      const unknown = { state: 'unknown', problem: (error as Error).message.slice(0, 500) }
      publish(GUESTS, Object.fromEntries([...here.keys()].map(id => [factName(id), unknown])))
      throw error
    }
  }

  problems(node: string): readonly Problem[] {
    return this.#followsSetting ? [] : [unusedDirectoryProblem(this.directory, node)]
  }

  get directory(): string {
    if (this.#directories === null) throw new Error('the role has not started yet')
    return this.#directories.main
  }

  get names(): readonly string[] {
    return ['local', ...Object.keys(this.#config().storages)]
  }

  /** @throws when the settings lack the storage, or it cannot be used */
  open(name: string): Storage {
    const { storages } = this.#config()
    const given = storages[name]
    if (given === undefined && name !== 'local') throw new Error(`this node has no storage "${name}"`)
    const path = given?.path ?? join(this.directory, 'disks')
    if (given !== undefined) this.#watch.expectAnswer(path)
    this.#directories?.use(given?.path ?? this.directory)
    ensureDirectory(path)
    return { path, isShared: given?.shared ?? false }
  }

  measure(): ReturnType<typeof measureStorages> {
    return measureStorages(this.names, name => this.open(name))
  }

  /** The cluster that devices are named after. */
  firstCluster(present: string): string {
    return this.#directories?.firstCluster(present) ?? present
  }
}
