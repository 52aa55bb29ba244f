/** Finds the code of a role on this node by its source, and prepares it for the account that the role runs as. */
import { createRequire } from 'node:module'
import { isAbsolute, join } from 'node:path'
import { shippedRoleAt } from '@hivemind/catalogue'
import type { RoleSource } from '@hivemind/control'
import { accountFor } from '../../processes/account.ts'
import type { Launch, Sourced } from '../launch-preparation.ts'
import type { RoleCode } from './role-code.ts'

export interface RoleSourcesNeeds {
  readonly dataDirectory: string
  /** The program that role processes run. */
  readonly main: string
  readonly code: Pick<RoleCode, 'locate'>
}

export class RoleSources {
  readonly #needs: RoleSourcesNeeds

  constructor (needs: RoleSourcesNeeds) { this.#needs = needs }

  /** The code of a role that runs as the agent and is not in an archive; null for others, which `prepare` finds. */
  readonly locate = ({ source, user }: Sourced): string | null =>
    source.type === 'archive' || user !== undefined ? null : this.#find(source)

  /**
   * Find the code of a role and its account.
   *
   * @param directory - the working directory of its process
   * @throws {HivemindError} HIVE_ROLE_CODE, HIVE_ROLE_USER
   */
  async prepare ({ source, user }: Sourced, directory: string): Promise<Launch> {
    const { code, dataDirectory, main } = this.#needs
    const path = source.type === 'archive' ? await code.locate(source) : this.#find(source)
    if (user === undefined) return { path, account: null }
    // Every account can read unpacked archives.
    const reads = [process.execPath, main, ...source.type === 'archive' ? [] : [path]]
    return { path, account: await accountFor(user, { what: 'a role', dataDirectory, directory, reads }) }
  }

  /** Find a package: first beside the roles' directories, then among the agent's own packages. */
  #find ({ type, at }: RoleSource): string {
    if (type === 'path') return at
    // A plain word means a role that ships with the agent: `dns` is @hivemind/role-dns, not a module of Node.
    const names = /^[a-z][a-z0-9-]*$/.test(at)
      ? [shippedRoleAt({ type, at })?.module ?? `@hivemind/role-${at}`, at]
      : [at]
    for (const name of names) {
      for (const from of [join(this.#needs.dataDirectory, 'roles', 'package.json'), import.meta.url]) {
        try {
          const found = createRequire(from).resolve(name)
          if (isAbsolute(found)) return found
        } catch { /* Try the next place. */ }
      }
    }
    return at
  }
}
