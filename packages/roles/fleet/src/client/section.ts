/**
 * The section `pools` of a configuration file. The file has prices and budgets as the commands take them, such as 4.51,
 * while the log stores cents.
 */
import type { Resource } from '@hivemind/api'
import { HivemindError, NAMES } from '@hivemind/base'
import { errorOf } from '@hivemind/command'
import {
  APP_TAG,
  ask,
  type Change,
  type Cluster,
  type Entry,
  isSame,
  nameOf,
  type Outcome,
  oneByOne,
  type Present,
  pickFields,
  presentOf,
  type RoleSection,
  removeResource,
  type Session,
  type Spec,
  shippedRows,
  stateOf,
  writeResource
} from '@hivemind/command/configuration'
import { POOL } from '@hivemind/contracts'
import * as z from 'zod'
import { LOCAL_ORDER, NEW_POOL_FIELDS } from '../pool-defaults.ts'
import { LEGACY_POOL_FIELDS } from '../stored.ts'

/** Only the answer to `pool-change` has `consequences`. */
type PoolAnswer = Readonly<Record<'notes' | 'consequences', readonly string[]>>

const ROLE = 'fleet'
const amount = z.number().min(0).multipleOf(0.01, 'expected an amount with at most two decimals, such as 4.51')
const { announcements: _announcements, paused: _paused, refresh: _refresh, ...settings } = POOL.schema.shape
const schema = z
  .strictObject({ ...settings, price: amount.default(0), budget: amount.default(0) })
  .partial({ region: true, size: true, image: true })
const FIELDS = Object.keys(settings)
const DEFAULTS: Spec = {
  ...(schema.omit({ provider: true, maximum: true }).parse({}) as Spec),
  ...NEW_POOL_FIELDS,
  // These fields are optional in the log, where an empty value means the same as none.
  fallbackSizes: [],
  fallbackRegions: [],
  sshKeys: [],
  firewall: '',
  network: '',
  ports: []
}

const providerDefaults = ({ provider }: Spec): Spec => (provider === 'local' ? LOCAL_ORDER : {})
const withAmounts = (fields: Spec, convert: (amount: number) => number): Spec => ({
  ...fields,
  price: convert(Number(fields['price'] ?? 0)),
  budget: convert(Number(fields['budget'] ?? 0))
})
const withoutDefaults = (fields: Spec): Spec => pickFields(fields, FIELDS, { ...DEFAULTS, ...providerDefaults(fields) })

export const section: RoleSection = {
  order: 20,
  path: ['pools'],
  noun: 'pool',
  kind: POOL.name,
  schema,
  keyOf: nameOf(NAMES.resource),
  specOf(fields) {
    const missing = Object.keys(LOCAL_ORDER).filter(name => !(name in { ...providerDefaults(fields), ...fields }))
    if (missing.length > 0) throw new SyntaxError(`machines at ${fields['provider']} need ${missing.join(', ')}`)
    if (Number(fields['minimum']) > Number(fields['maximum'])) throw new SyntaxError('its minimum is above its maximum')
    return withoutDefaults(fields)
  },
  list: cluster => shippedRows(cluster, POOL.name).map(presentPool),
  complete,
  roleOf: () => ROLE,
  dependsOn: ['providers'],
  perform: oneByOne(send)
}

/** The fields that the file decides. While an application uses the pool, it sets `service` and `scaleBy` itself. */
const ownFields = (row: Resource | undefined): readonly string[] =>
  row?.tags[APP_TAG] === undefined ? FIELDS : FIELDS.filter(field => field !== 'service' && field !== 'scaleBy')

function presentPool(row: Resource): Present {
  const fields = withoutDefaults(withAmounts({ ...LEGACY_POOL_FIELDS, ...row.definition }, cents => cents / 100))
  return { ...presentOf(row, row.name, pickFields(fields, ownFields(row))), owner: row.parentName || undefined }
}

function complete(entries: readonly Entry[], cluster: Cluster): readonly Entry[] {
  const rows = new Map(shippedRows(cluster, POOL.name).map(row => [row.name, row]))
  return entries.map(entry => ({ ...entry, spec: pickFields(entry.spec, ownFields(rows.get(entry.key))) }))
}

async function send(change: Change, session: Session): Promise<Outcome> {
  const { key: name, wanted, present } = change
  if (wanted === undefined) return await remove(change, session)
  const fields = { ...providerDefaults(wanted.spec), ...wanted.spec }
  const notes = session.isDryRun ? await dryRunCommand(change, fields, session) : []
  const { portCheck = NEW_POOL_FIELDS.portCheck, ...rest } = withAmounts(fields, amount => Math.round(amount * 100))
  const definition = { ...stateOf(present, ownFields(present?.row)), ...rest, ...(portCheck === 'on' && { portCheck }) }
  await writeResource(change, { kind: POOL.name, name, definition }, session)
  return { notes }
}

/**
 * Check a change with a dry run of `pool add` or `pool change`, in which the role asks the provider whether it offers
 * such machines.
 *
 * @returns the role's notes about the consequences for the machines
 */
async function dryRunCommand(
  { key: name, present }: Change,
  fields: Spec,
  session: Session
): Promise<readonly string[]> {
  const before = { ...DEFAULTS, ...providerDefaults(present?.spec ?? {}), ...present?.spec }
  // Send only changed fields, since some need an admin. For another provider, region, size and image are all new.
  const isOtherProvider = before['provider'] !== fields['provider']
  const changed = Object.entries({ ...DEFAULTS, ...fields }).filter(
    ([field, value]) => !isSame(value, before[field]) || (isOtherProvider && field in LOCAL_ORDER)
  )
  if (changed.length === 0) return []
  const answer = await ask<PoolAnswer>(session, ROLE, present === undefined ? 'pool-add' : 'pool-change', {
    name,
    ...Object.fromEntries(changed)
  })
  return present === undefined ? answer.notes : answer.consequences // The plan has the values already.
}

/** Only an empty, unused pool is pruned: a line that is missing in a file is too little reason to delete machines. */
async function remove(change: Change, session: Session): Promise<Outcome> {
  const { key: name, present } = change
  const app = present?.row?.tags[APP_TAG]
  if (app !== undefined)
    throw new HivemindError(
      errorOf('HIVE_CLI_IN_USE', `it scales with the application ${app}; remove it from the application first`)
    )
  const { machines } = await ask<{ machines: number }>({ ...session, isDryRun: true }, ROLE, 'pool-remove', { name })
  if (machines === 0) return await removeResource(change, session)
  throw new HivemindError(
    errorOf(
      'HIVE_CLI_IN_USE',
      `it has ${machines} machines; set its minimum and maximum to 0 first, or run: hivemind pool remove ${name}`
    )
  )
}
