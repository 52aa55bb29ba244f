/** The section `routes` of a configuration file: routes by host and path. */
import { hash } from 'node:crypto'
import { announcementsIn, lossId } from '@hivemind/base'
import {
  ask,
  type Change,
  type Outcome,
  oneByOne,
  pickFields,
  presentOf,
  type Report,
  type RoleSection,
  removeResource,
  type Session,
  type Spec,
  shippedRows,
  stateOf,
  writeResource
} from '@hivemind/command/configuration'
import {
  accessIn,
  isRestricted,
  openingName,
  parseMatch,
  ROUTE,
  routeEntryOf,
  routeKey,
  routeName,
  routeSettings,
  TCP_IDLE_SECONDS
} from '@hivemind/contracts'
import * as z from 'zod'
import { openedBy } from '../route-losses.ts'
import { TURNED_OFF } from '../routes/defaults.ts'

const ROLE = 'nginx'
const FIELDS = Object.keys(routeSettings)
/** The defaults of the schema, and for each optional field the value that turns its feature off. */
const DEFAULTS: Spec = {
  ...(z.object(routeSettings).omit({ to: true }).parse({}) as Spec),
  ...pickFields(TURNED_OFF as Spec, FIELDS)
}

const defaultsOf = (key: string): Spec =>
  key.startsWith('tcp:') ? { ...DEFAULTS, timeoutSeconds: TCP_IDLE_SECONDS } : DEFAULTS
const specOf = (fields: Spec, key: string): Spec => pickFields(fields, FIELDS, defaultsOf(key))
const keyOf = ({ host, path }: Spec): string => `${host}${path === '/' ? '' : path}`

export const section: RoleSection = {
  order: 30,
  path: ['routes'],
  noun: 'route',
  kind: ROUTE.name,
  schema: z.strictObject({ ...routeSettings, timeoutSeconds: routeSettings.timeoutSeconds.unwrap().optional() }),
  keyOf: text => keyOf({ ...parseMatch(text) }),
  specOf,
  list: cluster =>
    shippedRows(cluster, ROUTE.name).map(row =>
      presentOf(row, keyOf(row.definition), specOf(row.definition, keyOf(row.definition)))
    ),
  roleOf: () => ROLE,
  dependsOn: ['port', 'httpsPort', 'grpcPort', 'directories', 'sockets', 'tcpPermitted'],
  async perform(changes, session, report) {
    const ordered = changes.toSorted((one, other) => turnOf(one) - turnOf(other))
    if (session.isDryRun) return await oneByOne(send)(ordered, session, withJointLosses(changes, session, report))
    // The agent sees one write at a time, so it takes the open path of a new protected site for a loss.
    if (changes.length > 1)
      for (const { key } of changes)
        session.context.accepted.add(lossId({ kind: 'opens', name: openingName(parseMatch(key)) }))
    await oneByOne(send)(ordered, session, report)
  }
}

/** Report what the changes open together, in place of what each would open by itself. */
function withJointLosses(changes: readonly Change[], { cluster }: Session, report: Report): Report {
  const rows = new Set(changes.flatMap(({ present }) => present?.row ?? []))
  const losses = openedBy(
    Array.from(rows, row => routeEntryOf(row.definition)),
    changes.flatMap(({ key, wanted }) => (wanted ? routeEntryOf({ ...wanted.spec, ...parseMatch(key) }) : [])),
    shippedRows(cluster, ROUTE.name).flatMap(row => (rows.has(row) ? [] : routeEntryOf(row.definition)))
  )
  const byName = new Map(changes.map(change => [openingName(parseMatch(change.key)), change]))
  // A path where two routes overlap has no change of its own.
  const byChange = Map.groupBy(losses, ({ name }) => byName.get(name) ?? changes[0])
  return (change, outcome) =>
    report(change, { ...outcome, losses: [...announcementsIn(outcome.losses ?? []), ...(byChange.get(change) ?? [])] })
}

/** A restricted route comes first and leaves last, so that no open route serves its paths in between. */
const turnOf = ({ wanted, present }: Change): number =>
  isRestricted(accessIn(wanted?.spec ?? {})) ? -1 : Number(isRestricted(accessIn(present?.spec ?? {})))

async function send(change: Change, session: Session): Promise<Outcome> {
  const { key, wanted, present } = change
  if (wanted === undefined) return await removeResource(change, session)
  const fields = { ...defaultsOf(key), ...wanted.spec }
  const { adminTargets = [] } = session.isDryRun || hasUrl(fields) ? await dryRunCommand(change, fields, session) : {}
  const state = stateOf(present, FIELDS)
  // Only an admin may write `adminTargets`, so it is changed only if the dry run has added a target for an admin.
  const isChosen = adminTargets.some(text => !(state['adminTargets'] as string[] | undefined)?.includes(text))
  const match = parseMatch(key)
  const definition = { ...state, ...(isChosen && { adminTargets }), ...match, ...pickFields(fields, FIELDS, DEFAULTS) }
  const name = routeName(match, sha256)
  const keys = [routeKey(match, sha256)]
  return await writeResource(change, { kind: ROUTE.name, name, definition, keys }, session)
}

const hasUrl = ({ to, clusters }: Spec): boolean =>
  [to, clusters].flat().some(text => /^(bucket:)?http/.test(`${text}`))

/** Do a dry run of `route add` or `route change`. @returns the targets that are allowed because an admin chose them */
async function dryRunCommand(
  { key, present }: Change,
  fields: Spec,
  session: Session
): Promise<{ readonly adminTargets?: string[] }> {
  const dryRun = { ...session, isDryRun: true }
  const options = optionsOf(fields)
  return present?.row === undefined
    ? await ask(dryRun, ROLE, 'route-add', { match: key, ...options })
    : await ask(dryRun, ROLE, 'route-change', { route: present.row.name, ...options })
}

const sha256 = (text: string): string => hash('sha256', text, 'hex')

/** Convert the fields of a route into the input of the role's commands. */
const optionsOf = ({ streaming, spread, compress, directives, ...rest }: Spec): Spec => ({
  ...rest,
  streaming: streaming === true ? 'on' : 'off',
  spread: spread === true ? 'on' : 'off',
  ...(compress === true && { compress: 'on' }),
  directives: (directives as readonly string[]).join(';')
})
