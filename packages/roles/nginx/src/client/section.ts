/** The section `routes` of a configuration file: routes by host and path. */
import { hash } from 'node:crypto'
import {
  ask, type Change, type Outcome, oneByOne, pickFields, presentOf, type RoleSection, removeResource, type Session,
  type Spec, shippedRows, stateOf, writeResource
} from '@hivemind/command/configuration'
import { parseMatch, ROUTE, routeKey, routeName, routeSettings, TCP_IDLE_SECONDS } from '@hivemind/contracts'
import * as z from 'zod'
import { TURNED_OFF } from '../routes/defaults.ts'

const ROLE = 'nginx'
const FIELDS = Object.keys(routeSettings)
/** With the fields that have no default in the log, as they are turned off. */
const DEFAULTS: Spec = {
  ...z.object(routeSettings).omit({ to: true }).parse({}) as Spec,
  ...pickFields(TURNED_OFF as Spec, FIELDS)
}

const defaultsOf = (key: string): Spec =>
  key.startsWith('tcp:') ? { ...DEFAULTS, timeoutSeconds: TCP_IDLE_SECONDS } : DEFAULTS
const specOf = (fields: Spec, key: string): Spec => pickFields(fields, FIELDS, defaultsOf(key))
const keyOf = ({ host, path }: Spec): string => `${host}${path === '/' ? '' : path}`

export const section: RoleSection = {
  order: 30,
  path: ['routes'], noun: 'route', kind: ROUTE.name,
  schema: z.strictObject({ ...routeSettings, timeoutSeconds: routeSettings.timeoutSeconds.unwrap().optional() }),
  keyOf: text => keyOf({ ...parseMatch(text) }),
  specOf,
  list: cluster => shippedRows(cluster, ROUTE.name)
    .map(row => presentOf(row, keyOf(row.definition), specOf(row.definition, keyOf(row.definition)))),
  roleOf: () => ROLE,
  dependsOn: ['port', 'httpsPort', 'grpcPort', 'directories', 'sockets', 'tcpPermitted'],
  perform: oneByOne(send)
}

async function send (change: Change, session: Session): Promise<Outcome> {
  const { key, wanted, present } = change
  if (wanted === undefined) return await removeResource(change, session)
  const fields = { ...defaultsOf(key), ...wanted.spec }
  const { adminTargets = [] } = session.isTrial || hasUrl(fields) ? await tryCommand(change, fields, session) : {}
  const state = stateOf(present, FIELDS)
  // Only an admin gets new entries from the role, and only an admin may write the field.
  const isChosen = adminTargets.some(text => !(state['adminTargets'] as string[] | undefined)?.includes(text))
  const match = parseMatch(key)
  const definition = { ...state, ...isChosen && { adminTargets }, ...match, ...pickFields(fields, FIELDS, DEFAULTS) }
  const [name, keys] = [routeName(match, sha256), [routeKey(match, sha256)]]
  return await writeResource(change, { kind: ROUTE.name, name, definition, keys }, session)
}

const hasUrl = ({ to, clusters }: Spec): boolean =>
  [to, clusters].flat().some(text => /^(bucket:)?http/.test(`${text}`))

/** @returns which targets the route would have by the choice of an admin */
async function tryCommand (
  { key, present }: Change, fields: Spec, session: Session
): Promise<{ readonly adminTargets?: string[] }> {
  const [trial, options] = [{ ...session, isTrial: true }, optionsOf(fields)]
  return present?.row === undefined
    ? await ask(trial, ROLE, 'route-add', { match: key, ...options })
    : await ask(trial, ROLE, 'route-change', { route: present.row.name, ...options })
}

const sha256 = (text: string): string => hash('sha256', text, 'hex')

/** As the commands of the role take them. */
const optionsOf = ({ streaming, spread, directives, ...rest }: Spec): Spec => ({
  ...rest, streaming: streaming === true ? 'on' : 'off', spread: spread === true ? 'on' : 'off',
  directives: (directives as readonly string[]).join(';')
})
