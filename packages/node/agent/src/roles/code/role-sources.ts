/**
 * Prepares the launch of a role: finds its code on this node and the account that it runs as, and retries while either
 * is missing.
 */
import { createRequire } from 'node:module'
import { isAbsolute, join } from 'node:path'
import { openPlaces } from '@hivemind/api/open-permissions'
import { shippedRoleAt } from '@hivemind/catalogue'
import type { RoleSource } from '@hivemind/control'
import { type Account, accountFor } from '../../processes/account.ts'
import type { RoleCode } from './role-code.ts'

/** The part of a role that says what to start. */
export interface Sourced {
  readonly source: RoleSource
  /** Absent for the agent's own account. */
  readonly user?: string | undefined
}

/** What a role process starts with. */
export interface Launch {
  /** Its code. */
  readonly path: string
  /** The folder with this node's copies of its TypeScript files without their types. Only an archive has one. */
  readonly strippedPath?: string | undefined
  /** Null for the agent's own. */
  readonly account: Account | null
}

export class RoleSources {
  readonly #dataDirectory: string
  readonly #main: string
  readonly #code: RoleCode

  /** @param main - the program that role processes run */
  constructor(dataDirectory: string, main: string, code: RoleCode) {
    this.#dataDirectory = dataDirectory
    this.#main = main
    this.#code = code
  }

  /** The code of a role that runs as the agent and is not in an archive; null for others, which `prepare` finds. */
  readonly locate = ({ source, user }: Sourced): string | null =>
    source.type === 'archive' || user !== undefined ? null : this.#find(source)

  /**
   * Find the code of a role and its account.
   *
   * @param directory - the working directory of its process
   * @throws {HivemindError} HIVE_ROLE_CODE, HIVE_ROLE_USER
   */
  async prepare({ source, user }: Sourced, directory: string): Promise<Launch> {
    const dataDirectory = this.#dataDirectory
    const path = source.type === 'archive' ? await this.#code.locate(source) : this.#find(source)
    const strippedPath = source.type === 'archive' ? this.#code.locateStripped(source) : undefined
    if (user === undefined) return { path, strippedPath, account: null }
    // Every account can read unpacked archives.
    const reads = [process.execPath, this.#main, ...(source.type === 'archive' ? [] : [path])]
    return { path, strippedPath, account: await accountFor(user, { what: 'a role', dataDirectory, directory, reads }) }
  }

  /** Find a package: first beside the roles' directories, then among the agent's own packages. */
  #find({ type, at }: RoleSource): string {
    if (type === 'path') return at
    // A plain word is first tried as a shipped role, because Node has built-in modules with some of the same names.
    const names = /^[a-z][a-z0-9-]*$/.test(at)
      ? [shippedRoleAt({ type, at })?.module ?? `@hivemind/role-${at}`, at]
      : [at]
    for (const name of names) {
      for (const from of [join(this.#dataDirectory, 'roles', 'package.json'), import.meta.url]) {
        try {
          const found = createRequire(from).resolve(name)
          if (isAbsolute(found)) return found
        } catch {
          /* Try the next place. */
        }
      }
    }
    return at
  }
}

/** An operator may create a missing account, and a node with the code may return, so they are looked for again. */
const RETRY_MS = 10_000

export interface LaunchPreparationOptions {
  /** Find the code of a role that needs no preparation; null for others. */
  readonly locate: (role: Sourced) => string | null
  /** Fetch the code, find the account, and prepare the node for it. @throws {HivemindError} HIVE_ROLE_* */
  readonly prepare: (role: Sourced) => Promise<Launch>
  /** Called when both were found, and when it is time to look again. */
  readonly changed: () => void
  readonly warn: (message: string) => void
}

/** Looks up the launch of one supervised role in the background, and retries after a failure. */
export class LaunchPreparation {
  readonly #options: LaunchPreparationOptions
  /** The user and source of the current or last lookup. */
  #key = ''
  #found: Launch | null = null
  #problem = ''
  #timer: NodeJS.Timeout | null = null

  constructor(options: LaunchPreparationOptions) {
    this.#options = options
  }

  /** Why the role cannot run here; empty when there is no known reason. */
  get problem(): string {
    return this.#problem
  }

  /**
   * Take the code and account for one process. Each process needs a new lookup, since the account may have changed.
   *
   * @returns undefined while it is unknown or missing
   */
  take({ user, source }: Sourced): Launch | undefined {
    const role = { source, user }
    const path = this.#options.locate(role)
    if (path !== null) return this.#checked({ path, account: null })
    const key = JSON.stringify(role)
    if (this.#key !== key) void this.#lookUp(key, role)
    const found = this.#found
    if (found === null) return undefined
    this.reset()
    return this.#checked(found)
  }

  /**
   * Warn if other accounts can change the role's code. That is refused only when a role is enabled, because an upgrade
   * must not stop a running role.
   */
  #checked(launch: Launch): Launch {
    for (const { path, remedy } of openPlaces(launch.path, launch.account?.uid))
      this.#options.warn(`other accounts can change ${path}, and so replace the code of the role; run: ${remedy}`)
    return launch
  }

  reset(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
    this.#key = ''
    this.#found = null
    this.#problem = ''
  }

  async #lookUp(key: string, role: Sourced): Promise<void> {
    const before = this.#problem
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#key = key
    this.#found = null
    const found = await this.#options.prepare(role).catch((error: Error) => error)
    if (this.#key !== key) return
    if (found instanceof Error) {
      this.#problem = `${(found as { readonly code?: string }).code ?? found.name}: ${found.message}`
      if (this.#problem !== before) this.#options.warn(this.#problem)
      this.#timer = setTimeout(() => {
        this.#key = ''
        this.#options.changed()
      }, RETRY_MS).unref()
    } else {
      this.#problem = ''
      this.#found = found
      this.#options.changed()
    }
  }
}
