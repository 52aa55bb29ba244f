/**
 * Finds passwords in what users give to roles: settings, process templates, and the input of tasks and cron jobs. The
 * log cannot be erased, and every viewer reads it, so a new one is a loss. One that is stored already is a problem.
 *
 * Pure.
 */
import { findNewSecrets, type Loss, secretsByPath } from '@hivemind/base'
import { type Control, processesOf, type RoleSpec } from '@hivemind/control'

type Tables = Pick<Control, 'secrets' | 'roles' | 'disabledRoles' | 'jobs'> & Parameters<typeof processesOf>[0]

/** The monitor looks at the same objects again and again, and the state never modifies them. */
const FOUND = new WeakMap<object, ReturnType<typeof secretsByPath>>()

/** The paths of the secrets in these fields. The name of a stored secret reveals nothing. */
export const secretsIn = ({ secrets }: Pick<Control, 'secrets'>, fields: object): string[] =>
  [...FOUND.getOrInsertComputed(fields, () => secretsByPath(fields))].flatMap(([path, values]) =>
    values.every(value => secrets.has(value)) ? [] : path
  )

interface Given {
  readonly role: string
  readonly fields: object
  /** What the log has already. A value from there must not block another change. */
  readonly stored: readonly (object | undefined)[]
  /** Such as "the setting". */
  readonly noun: string
  /** What the loss is named after, below the role. By default that is the field. */
  readonly part?: string
}

function lossesOf(control: Tables, { role, fields, stored, noun, part }: Given): Loss[] {
  const found = secretsIn(control, fields)
  if (found.length === 0) return []
  const unknown = new Set(findNewSecrets(fields, stored))
  return found
    .filter(path => unknown.has(path))
    .map(path => ({
      kind: 'reveals',
      name: `${role}/${part ?? path.split('.', 1)[0]}`,
      group: role,
      text: `writes ${noun} ${path}, which looks like a secret, to the log that every viewer can read`,
      remedy:
        `Store the value with: hivemind secret set NAME --roles ${role}. ` +
        'The role declares NAME in "secrets", and reads it with context.secret(NAME).'
    }))
}

type Version = Pick<RoleSpec, 'config' | 'processes'> & { readonly role: string }

export function revealedByRole(control: Tables, { role, config, processes = [] }: Version): Loss[] {
  const present = control.roles.get(role)
  const versions = [present, present?.update?.to]
  const settings = [...versions, present?.previous, control.disabledRoles.get(role)].map(one => one?.config)
  const templates = versions.flatMap(one => one?.processes ?? [])
  return [
    ...lossesOf(control, { role, fields: config, stored: settings, noun: 'the setting' }),
    ...processes.flatMap(fields =>
      lossesOf(control, { role, fields, stored: templates, noun: "the process template's", part: fields.name })
    )
  ]
}

interface Work {
  readonly role: string
  readonly action: string
  readonly input: object
}

/** For a task or a cron job. */
export function revealedByInput(control: Tables, { role, action, input }: Work): Loss[] {
  const stored = [...control.jobs.values()].map(({ task }) => task.input)
  return lossesOf(control, { role, fields: input, stored, noun: 'the input', part: action })
}

export function revealedByProcess(control: Tables, role: string, settings: object): Loss[] {
  const stored = processesOf(control).map(({ definition }) => definition.settings)
  return lossesOf(control, { role, fields: settings, stored, noun: 'the process setting' })
}
