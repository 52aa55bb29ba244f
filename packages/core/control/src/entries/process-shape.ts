/**
 * Validation of processes: templates of roles, and the definitions made from them.
 *
 * Pure.
 */
import { LIMITS, NAMES } from '@hivemind/base'
import type { ProcessDefinition } from './processes.ts'
import * as shape from './shape.ts'
import {
  type Check,
  check,
  either,
  exactly,
  isObject,
  listOf,
  named,
  oneOf,
  type Shape,
  shaped,
  text,
  utf8Bytes,
  whole,
  wrongField
} from './shape.ts'

export const template = named(NAMES.word)
const shortText = shape.bounded(1_024)
const VARIABLE = /^[A-Za-z_][A-Za-z0-9_]{0,63}$/
const SETTING = NAMES.word.pattern

/** Texts by key. */
const texts = (form: RegExp, expected: string): Check =>
  check(
    `at most ${LIMITS.roleWordsMax} texts by ${expected}`,
    value =>
      isObject(value) &&
      Object.keys(value).length <= LIMITS.roleWordsMax &&
      Object.entries(value).every(([key, one]) => form.test(key) && shortText.holds(one))
  )
export const settings = texts(SETTING, 'names of lower-case letters, digits and dashes')
const environment = texts(VARIABLE, 'names of variables')
const command = listOf(shortText, LIMITS.roleWordsMax)
const port = whole(1, 65_535)
const restarts = whole(0, 1_000)
/** A user account of the operating system. */
export const user = either(exactly(undefined), named(NAMES.account))
const none = shaped({ type: exactly('none') }, 'no check')
const pidFile = shaped({ type: exactly('pid-file'), path: shape.bounded(1_024) }, 'a pid file')
const stop: Shape = {
  signal: oneOf('SIGTERM', 'SIGINT', 'SIGQUIT', 'SIGHUP'),
  ms: whole(0, 3_600_000),
  kills: shape.flag
}

const one = shaped(
  {
    name: template,
    about: shape.bounded(256),
    multiplicity: whole(1, LIMITS.processesMax),
    opens: listOf(text(SETTING, 'the name of a setting'), LIMITS.roleWordsMax),
    settings,
    managed: shape.flag,
    command,
    environment,
    endpoints: listOf(
      shaped({ name: template, port, most: whole(1, LIMITS.portsTriedMax) }, 'an endpoint'),
      LIMITS.endpointsMax
    ),
    check: either(either(none, pidFile), shaped({ type: exactly('tcp'), endpoint: template }, 'a port')),
    restarts,
    stop,
    user
  },
  'a template of processes'
)

/** The templates of a role, together within the limit of one definition. */
export const templates: Check = either(
  exactly(undefined),
  check(
    `at most ${LIMITS.templatesMax} templates of ${LIMITS.definitionBytesMax} bytes in all`,
    value =>
      Array.isArray(value) &&
      value.length <= LIMITS.templatesMax &&
      Array.from(value).every(one.holds) &&
      utf8Bytes(JSON.stringify(value)) <= LIMITS.definitionBytesMax
  )
)

const PROCESS: Shape = {
  role: named(NAMES.role),
  template,
  instance: whole(1),
  managed: shape.flag,
  wanted: oneOf('online', 'offline', 'watched'),
  command,
  environment,
  endpoints: listOf(shaped({ name: template, port }, 'an endpoint'), LIMITS.endpointsMax),
  check: either(either(none, pidFile), shaped({ type: exactly('tcp'), port }, 'a port')),
  restarts,
  stop,
  settings,
  restarted: either(exactly(undefined), whole(2)),
  user
}

/** @returns null for a definition that is no process, such as one written by hand in an older release */
export const definitionOf = (definition: Readonly<Record<string, unknown>>): ProcessDefinition | null =>
  wrongField(PROCESS, definition) === null ? (definition as unknown as ProcessDefinition) : null

const role = named(NAMES.role)
const wanted = shaped({ role, template: either(exactly(''), template), settings }, 'processes of a role')

/** @param enabled - the shape of `role-enabled` */
export const added = (enabled: Shape): Shape => ({
  member: shape.id,
  enables: listOf(shaped(enabled, 'a role that is enabled'), LIMITS.rolesAtOnceMax),
  adds: listOf(wanted, LIMITS.rolesAtOnceMax)
})
export const wantedState: Shape = {
  id: shape.identifier,
  from: whole(1),
  wanted: oneOf('online', 'offline', 'restarted')
}
export const updated: Shape = { id: shape.identifier, from: whole(1), revision: whole(1) }
export const removed: Shape = {
  id: shape.identifier,
  from: whole(1),
  state: oneOf('STARTING', 'ONLINE', 'STOPPING', 'OFFLINE', 'FAILED', 'UNKNOWN'),
  forced: shape.flag
}
export const drained: Shape = { member: shape.id, draining: shape.flag }
