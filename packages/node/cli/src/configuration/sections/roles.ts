/**
 * The section `roles` of a configuration file. New code and settings are rolled out node by node, as by `role update`.
 * A new role, or a change of its nodes or user, is written as by `role enable`.
 */
import { dirname, isAbsolute, resolve } from 'node:path'
import type { Role } from '@hivemind/api'
import { didYouMean, EXIT, HivemindError, NAMES, relayedWarnings } from '@hivemind/base'
import { type Property, SHIPPED_ROLES, shippedRoleOf } from '@hivemind/catalogue'
import { errorOf, usageError } from '@hivemind/command'
import {
  type Change,
  type Cluster,
  type Entry,
  isSame,
  nameOf,
  type Outcome,
  oneByOne,
  pickFields,
  type Section,
  type Session,
  type Spec
} from '@hivemind/command/configuration'
import { tryAccepting } from '@hivemind/command/input'
import { awaitReady, followUpdate, isRow } from '@hivemind/command/roles'
import * as z from 'zod'
import { isChosen } from '../../roles/departures.ts'
import { type EnableBody, RESET_ALL, sendEnable, sendUpdate } from '../../roles/enabling.ts'
import { forecastRole } from '../../roles/forecast.ts'
import { distributeSource, type RoleSource } from '../../roles/source.ts'
import { jsonObject, nodesField, requireNodes } from './fields.ts'

const READY_MS = 120_000
/** Fields that say where the code of a team's role is. */
export const CODE_FIELDS = ['directory', 'path', 'package']
const PLACEMENT_FIELDS = ['nodes', 'selector', 'user']

const text = z.string().min(1).max(1_024)
const schema = z
  .strictObject({
    directory: text.optional(),
    path: text.refine(isAbsolute, 'expected an absolute path').optional(),
    package: text.optional(),
    nodes: nodesField,
    selector: z.string().trim().max(1_024).default(''),
    user: z.string().regex(NAMES.account.pattern, 'expected the name of an account').optional(),
    settings: jsonObject.nullish()
  })
  .refine(({ nodes, selector }) => nodes.length === 0 || selector === '', 'expected nodes or a selector, not both')

const shipped = (name: string) => SHIPPED_ROLES.find(role => role.name === name)
const isShipped = (spec: Spec): boolean => !CODE_FIELDS.some(field => field in spec)
export const companionOf = (name: string, spec: Spec): string | undefined =>
  isShipped(spec) ? shipped(name)?.companion : undefined

export const roles: Section = {
  path: ['roles'],
  noun: 'role',
  schema,
  keyOf: nameOf(NAMES.role),
  specOf(fields, name) {
    const { length } = CODE_FIELDS.filter(field => field in fields)
    if (length === 1 || (length === 0 && shipped(name) !== undefined)) return normalised(fields, name)
    const names = SHIPPED_ROLES.map(one => one.name)
    const near = length > 0 ? '' : `no shipped role has this name${didYouMean(name, names)}; `
    throw new SyntaxError(`${near}a role of your own needs one of ${CODE_FIELDS.join(', ')}`)
  },
  list: ({ roles }) => roles.map(role => ({ key: role.name, spec: specOf(role), version: role.revision })),
  complete: (entries, cluster) => entries.map(entry => withDirectory(entry, cluster)),
  // Companions go first: a role would otherwise enable its missing companion, without the settings of the file.
  perform: async (changes, session, report) => {
    const isCompanion = ({ key }: Change): number => Number(SHIPPED_ROLES.some(({ companion }) => companion === key))
    await oneByOne(send)(
      changes.toSorted((one, other) => isCompanion(other) - isCompanion(one)),
      session,
      report
    )
  },
  settle
}

function normalised(fields: Spec, name: string): Spec {
  const properties = isShipped(fields) ? (shipped(name)?.settings ?? []) : []
  const settings = withoutDefaults((fields['settings'] ?? {}) as Spec, properties)
  return pickFields({ ...fields, settings }, Object.keys(schema.shape), { nodes: [], selector: '', settings: {} })
}

function withoutDefaults(settings: Spec, properties: readonly Property[], prefix = ''): Spec {
  return Object.fromEntries(
    Object.entries(settings).flatMap(([name, given]) => {
      const value = isRow(given) ? withoutDefaults(given, properties, `${prefix}${name}.`) : given
      const defaultJson = properties.find(one => one.name === prefix + name)?.default
      const isDefault = defaultJson !== undefined && [given, value].some(one => isSame(one, JSON.parse(defaultJson)))
      return isDefault ? [] : [[name, value]]
    })
  )
}

function specOf({ name, source, members, selector, user, config }: Role): Spec {
  const code =
    shippedRoleOf(name, source) !== undefined
      ? {}
      : source.type === 'archive'
        ? { directory: source.packedFrom ?? name }
        : { [source.type]: source.at }
  const placement = selector === null ? { nodes: members.toSorted() } : { selector }
  return normalised({ ...code, ...placement, ...(user !== null && { user }), settings: config }, name)
}

/**
 * Resolve the `directory` of a team's role. Its path differs between checkouts, which must not count as a change. So
 * the file's path is used only if the cluster has no code of the role yet.
 */
function withDirectory(entry: Entry, { roles }: Cluster): Entry {
  const { key, spec, place } = entry
  if (!('directory' in spec)) return entry
  const packed = roles.find(({ name, source }) => name === key && source.type === 'archive')
  const directory = (packed && specOf(packed)['directory']) ?? resolve(dirname(place.file), String(spec['directory']))
  return { ...entry, spec: { ...spec, directory } }
}

const differsIn = (fields: readonly string[], { wanted, present }: Change): boolean =>
  present === undefined || !isSame(pickFields(wanted?.spec ?? {}, fields), pickFields(present.spec, fields))

async function sourceOf(change: Change, spec: Spec, session: Session): Promise<RoleSource> {
  const { context, client, cluster, isDryRun } = session
  const enabled = cluster.roles.find(({ name }) => name === change.key)
  if (enabled !== undefined && !differsIn(CODE_FIELDS, change)) return enabled.source
  const { directory, path = directory, package: at = change.key } = spec
  if (path === undefined) return { type: 'package', at: String(at) }
  const options = { 'in-place': directory === undefined, 'ignore-permissions': false }
  const source = await distributeSource(context, client, String(path), options, isDryRun)
  if (directory === undefined || source.type === 'archive') return source
  throw usageError(`directory: ${directory} cannot be packed on this machine`)
}

async function send(change: Change, session: Session): Promise<Outcome> {
  const { key: name, wanted, present } = change
  const { client, cluster, reason, isDryRun } = session
  const spec = wanted?.spec ?? {}
  requireNodes(spec, cluster)
  if (cluster.roles.some(one => one.name === name && one.update !== null))
    throw usageError(
      `an update of the role is still in progress; show or abort it: hivemind role update ${name} [--abort]`
    )
  const { nodes: members = [], selector = '', user, settings = {} } = spec as z.input<typeof schema>
  const source = await sourceOf(change, spec, session)
  const body = { source, members, selector, ...(user !== undefined && { user }), config: settings ?? {}, reason }
  const enabled = cluster.roles.find(one => one.name === name)
  // A file describes the whole role, so nothing is kept that it leaves out.
  const enable = async (fields: Pick<EnableBody, 'dryRun' | 'accept'>) =>
    await sendEnable(session.context, { ...body, reset: RESET_ALL, ...fields }, enabled)
  if (isDryRun) {
    // Only a dry run of `role enable` returns the settings with their defaults, and those that the role adds itself.
    const trial = await tryAccepting(async accept => await enable({ dryRun: true, accept }))
    const { role } = trial.result.item
    const { config = body.config } = role
    if (role.name !== name) throw usageError(`its code belongs to the role ${role.name}`)
    requireKnown(body.config, config)
    const losses =
      enabled === undefined
        ? []
        : await forecastRole(session.context, enabled, { config, isEligible: node => isChosen(body, node) })
    return {
      spec: normalised({ ...spec, settings: config }, name),
      losses: [...losses, ...trial.losses, ...relayedWarnings(role.warnings)]
    }
  }
  const now = (await client.call('role-list', {})).items.find(one => one.name === name)
  if (now?.revision !== present?.version)
    throw new HivemindError(errorOf('HIVE_CLI_OUTDATED', 'it was changed after the plan was made'))
  if (differsIn(PLACEMENT_FIELDS, change)) await enable({})
  // A file that returns to the previous version is not a rollback, which would keep later settings.
  else await sendUpdate(client, name, { source, config: body.config, reason, rollback: false }, async () => body.config)
  return {}
}

/** Refuse settings that the role has dropped silently, which are probably mistyped. @throws {HivemindError} */
function requireKnown(given: Spec, kept: Spec, prefix = 'settings.'): void {
  for (const [name, value] of Object.entries(given)) {
    const inner = kept[name]
    if (inner === undefined)
      throw usageError(`${prefix}${name}: the role has no such setting${didYouMean(name, Object.keys(kept))}`)
    if (isRow(value) && isRow(inner)) requireKnown(value, inner, `${prefix}${name}.`)
  }
}

async function settle(changes: readonly Change[], { context }: Session): Promise<string | null> {
  for (const change of changes) {
    const { key: name, wanted, present } = change
    const companion = present === undefined ? companionOf(name, wanted?.spec ?? {}) : undefined
    const code = differsIn(PLACEMENT_FIELDS, change)
      ? await awaitReady(context, { name, revision: (present?.version ?? 0) + 1 }, READY_MS)
      : await followUpdate(context, name, undefined)
    if (code !== EXIT.ok) return `the role ${name} is not ready`
    if (companion !== undefined && (await awaitReady(context, { name: companion, revision: 1 }, READY_MS)) !== EXIT.ok)
      return `the role ${companion} is not ready`
  }
  return null
}
