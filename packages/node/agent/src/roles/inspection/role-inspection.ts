/** Runs the code of a role without granting the role: to read its manifest, to check its settings, or as a standby. */

import { join } from 'node:path'
import { canonical, type ErrorDetails, HivemindError, type Warning } from '@hivemind/base'
import { shippedRoleAt } from '@hivemind/catalogue'
import { protectionsToLog, type Role, type RoleSpec, runsOn } from '@hivemind/control'
import {
  DEFAULT_LIMITS,
  type FromRole,
  holdersCount,
  isCompatible,
  type NodeNeeds,
  protocolProblem,
  roleErrorOf
} from '@hivemind/role/protocol'
import { warningOf } from '../../warning-types.ts'
import { withClosedEvents } from '../code/closed-events.ts'
import type { Launch, RoleSources, Sourced } from '../code/role-sources.ts'
import { reviewSchemas } from '../code/schema-agreement.ts'
import { setProcessTimeout, threadStateOf } from '../process/hang-detector.ts'
import type { NodeServices } from '../process/node-services.ts'
import { detailsOf } from '../process/pending-calls.ts'
import { RoleProcess, type RoleProcessOptions } from '../process/role-process.ts'

interface RoleInspectionOptions extends NodeServices {
  /** The program that role processes run. */
  readonly main: string
  readonly sources: Pick<RoleSources, 'prepare'>
  /** Settings with which roles work here, by role. */
  readonly presentSettings: () => Record<string, Record<string, unknown>>
}

/** The manifest of a role and its configuration, as the entry that enables it holds them. */
export interface RoleDescription extends RoleSpec {
  readonly name: string
}

export interface ProposedRole extends RoleDescription {
  /** About its types of events. They are no part of the entry. */
  readonly warnings?: readonly Warning[]
}

export interface RoleExamination extends RoleDescription {
  readonly fits: boolean
  /** Asks and actions that do not say who may use them. */
  readonly undeclared: readonly string[]
}

type Hello = FromRole & { readonly type: 'hello' }

const DESCRIBE_MS = 15_000

export class RoleInspection {
  readonly #options: RoleInspectionOptions

  constructor(options: RoleInspectionOptions) {
    this.#options = options
  }

  /** Start a process that gets no fence. */
  async start(
    { id, source, config, user }: Role,
    events: Pick<RoleProcessOptions, 'received' | 'exited' | 'drained'>
  ): Promise<RoleProcess> {
    const { self, log, main } = this.#options
    const { directory, account, ...code } = await this.#prepare({ source, user })
    const process = new RoleProcess({ role: id, main, directory, account, log, ...events })
    const proposed = { runsHere: false, present: {} }
    const { cluster } = this.#options.control()
    process.send({ type: 'begin', ...code, self, cluster, config: { ...config }, proposed })
    return process
  }

  /**
   * Load a role's code in a process of its own, read its manifest, and let it check its settings.
   *
   * @param user - the account that the code runs as, by default the agent's own
   * @param runsHere - whether the role may run on this node, so that the settings must be usable here
   * @throws {HivemindError} HIVE_ROLE_LOAD, HIVE_ROLE_MANIFEST, HIVE_ROLE_CONFIG, HIVE_ROLE_ENDED, HIVE_ROLE_USER
   */
  async describe(
    source: Role['source'],
    config: Readonly<Record<string, unknown>>,
    user?: string,
    runsHere = true
  ): Promise<ProposedRole> {
    const hello = await this.#load(source, config, user, runsHere)
    if (hello.flaw !== undefined && this.#isNewVersion(source, hello.manifest))
      throw new HivemindError(roleErrorOf('HIVE_ROLE_MANIFEST', hello.flaw))
    const found = this.#descriptionOf(source, hello)
    const warnings = reviewSchemas(this.#options.control(), { ...found, source }, hello.disagreements ?? [])
    return warnings.length === 0 ? found : { ...found, warnings: warningOf('consumer-may-stop', warnings) }
  }

  #descriptionOf(source: Role['source'], hello: Hello): RoleDescription {
    const found = descriptionOf(hello)
    return shippedRoleAt(source) === undefined ? withClosedEvents(this.#options.control(), found) : found
  }

  /** New settings and a rollback bring no new version. Under `role dev`, each save does. */
  #isNewVersion({ at }: Role['source'], { name, version }: Hello['manifest']): boolean {
    const role = this.#options.control().roles.get(name)
    const isKnown = [role, role?.previous].some(one => one?.source.at === at && one.version === version)
    return !isKnown || Boolean(this.#options.development)
  }

  async #load(
    source: Role['source'],
    config: Readonly<Record<string, unknown>>,
    user: string | undefined,
    runsHere: boolean
  ): Promise<Hello> {
    const { self, log, main } = this.#options
    const { directory, account, path, strippedPath } = await this.#prepare({ source, user })
    const hello = await new Promise<FromRole | string>(resolve => {
      const process = new RoleProcess({
        role: 'described',
        main,
        directory,
        account,
        log,
        isShipped: shippedRoleAt(source) !== undefined,
        limits: { ...DEFAULT_LIMITS, nice: 0 }, // A caller waits for the result.
        spawn: this.#options.development?.spawnAhead,
        received: message => {
          resolve(message)
          process.kill('its manifest was read')
        },
        exited: reason => {
          clearInterval(timeout)
          resolve([reason, ...process.lastLines].join('; '))
        }
      })
      const timeout = setProcessTimeout(
        () => threadStateOf(process.pid),
        DESCRIBE_MS,
        () => {
          process.kill(`it sent no manifest in ${DESCRIBE_MS / 1_000} s`)
        }
      )
      const proposed = { runsHere, present: this.#options.presentSettings(), enabled: this.#enabledRoles() }
      process.send({ type: 'begin', path, strippedPath, self, config: { ...config }, proposed })
    })
    if (typeof hello === 'string')
      throw new HivemindError(roleErrorOf('HIVE_ROLE_ENDED', `${path}: ${hello.slice(0, 2_000)}`))
    if (hello.type === 'unfit') throw new HivemindError(explainMissingImport(source, detailsOf(hello.refusal)))
    if (hello.type !== 'hello')
      throw new HivemindError(roleErrorOf('HIVE_ROLE_PROTOCOL', `${path} sent ${hello.type} before its manifest`))
    const mismatch = protocolProblem(hello.protocol)
    if (mismatch !== null) throw new HivemindError(roleErrorOf('HIVE_ROLE_VERSION', `${path}: ${mismatch}`))
    return hello
  }

  #enabledRoles(): Record<string, Record<string, unknown>> {
    return Object.fromEntries([...this.#options.control().roles.values()].map(({ id, config }) => [id, { ...config }]))
  }

  /** Read the manifest of an enabled role again. @throws {HivemindError} as `describe` */
  async examine(
    role: Pick<Role, 'id' | 'version' | 'source' | 'config' | 'user' | 'members'>
  ): Promise<RoleExamination> {
    const runsHere = runsOn(this.#options.control(), role, this.#options.self.id)
    const hello = await this.#load(role.source, role.config, role.user, runsHere)
    const found = this.#descriptionOf(role.source, hello)
    const fits = found.name === role.id && isCompatible(found.version, role.version)
    return { ...found, fits, undeclared: hello.undeclared ?? [] }
  }

  /** What a node needs for an enabled role. @throws {HivemindError} as `describe` */
  async needsOf({ source, config, user }: Role): Promise<NodeNeeds> {
    return (await this.#load(source, config, user, false)).needs ?? { packages: [], ports: [] }
  }

  async #prepare(role: Sourced): Promise<Launch & { readonly directory: string }> {
    const { dataDirectory, sources } = this.#options
    const directory = join(dataDirectory, 'roles', role.user === undefined ? '.described' : `.described-${role.user}`)
    return { ...(await sources.prepare(role, directory)), directory }
  }
}

/** `role test` runs the code where it lies, so it also finds what is outside the role's folder. */
function explainMissingImport({ type }: Role['source'], error: ErrorDetails): ErrorDetails {
  const isMissing = error.code === 'HIVE_ROLE_LOAD' && /Cannot find (?:package|module) /.test(error.message)
  if (type !== 'archive' || !isMissing) return error
  const hint =
    "Only the role's own folder is packaged, with the dependencies in its package.json. List the package there and " +
    'run npm install in that folder. Copy or bundle shared files into the folder.'
  return { ...error, hint }
}

/** What is empty is left out, since members of an earlier release need the form without it. */
export function descriptionOf({ manifest, config }: Hello): RoleDescription {
  const { name, version, holders, performs, requires, bootstrapRequires, degraded, watches, proposes } = manifest
  const { publishes, feedKiB, observes, processes, kinds, consumes, events, sdk, prepares } = manifest
  const { feeds, ...watched } = watches
  const actions = manifest.actions.map(({ needs, ...action }) => (needs === 'admin' ? { ...action, needs } : action))
  const protects = protectionsToLog(manifest.protects)
  return {
    name,
    version,
    holders: holdersCount(holders),
    performs,
    requires,
    bootstrapRequires,
    degraded,
    proposes,
    watches: feeds.length === 0 ? watched : { ...watched, feeds },
    ...(publishes.length === 0 ? {} : { publishes }),
    ...(feedKiB === undefined ? {} : { feedKiB }),
    ...(observes.length === 0 ? {} : { observes }),
    config,
    ...(actions.length === 0 ? {} : { actions }),
    ...(processes.length === 0 ? {} : { processes }),
    ...(kinds.length === 0 ? {} : { kinds }),
    ...(protects === undefined ? {} : { protects }),
    ...(consumes === undefined ? {} : { consumes }),
    ...(events && { events }),
    ...(sdk && { sdk }),
    ...(prepares && { prepares })
  }
}

/** Why the code that a process has loaded cannot serve the enabled role; null if it can. */
export function versionProblem({ manifest, protocol }: Hello, role: Role): string | null {
  const mismatch = protocolProblem(protocol)
  if (mismatch !== null) return `HIVE_ROLE_VERSION: ${mismatch}`
  if (manifest.name === role.id && isCompatible(manifest.version, role.version)) return consumerProblem(manifest, role)
  const found = `${manifest.name} ${manifest.version}`
  return `HIVE_ROLE_VERSION: this node has ${found}, but the enabled version is ${role.id} ${role.version}`
}

/** Code at a path can change in place. The agent filters by what the log says, so that code would miss events. */
function consumerProblem({ consumes = [] }: Hello['manifest'], role: Role): string | null {
  if (canonical(consumes) === canonical(role.consumes ?? [])) return null
  return (
    'HIVE_ROLE_VERSION: its code declares different consumers than the enabled version; run: hivemind role update ' +
    `${role.id}`
  )
}
