/**
 * Compares the manifest with which a role was enabled, which is in the log, with the manifest of its installed code.
 * For shipped roles they differ after an upgrade, until `hivemind upgrade finish`. That step is manual, because it
 * rules out a downgrade. Pure.
 */
import { canonical, type ErrorDetails } from '@hivemind/base'
import { shippedRoleOf } from '@hivemind/catalogue'
import {
  type Control,
  type Draft,
  type EntryBodies,
  errorFromCode,
  kindIn,
  nameKey,
  type RoleSpec
} from '@hivemind/control'
import type { Answer, Request } from '@hivemind/kernel'

const PARTS = [
  'holders',
  'performs',
  'requires',
  'bootstrapRequires',
  'degraded',
  'watches',
  'publishes',
  'feedKiB',
  'observes',
  'proposes',
  'config',
  'actions',
  'processes',
  'kinds',
  'protects',
  'consumes',
  'events',
  'prepares'
] as const

/** The parts in which the code differs from the log. Its `config` includes the defaults that it fills in. */
export const changedParts = (found: RoleSpec, enabled: RoleSpec): string[] =>
  PARTS.filter(part => canonical(found[part] ?? null) !== canonical(enabled[part] ?? null))

type Tables = Pick<Control, 'roles' | 'kinds' | 'resources'>
type Entry = Pick<Draft, 'type' | 'body'>

/** Fields that a kind of an enabled shipped role has in this release, and not yet in the log. */
function laterFields({ roles, kinds }: Tables, kind: string): readonly string[] {
  const logged = kinds.get(kind)?.schema.properties ?? {}
  return [...roles.values()]
    .flatMap(({ id, source }) => shippedRoleOf(id, source)?.kinds ?? [])
    .flatMap(({ name, fields }) => (name === kind ? fields : []))
    .map(({ name }) => name.replace(/\W.*/, ''))
    .filter(name => !Object.hasOwn(logged, name))
}

/** The log stores its errors, so their texts cannot change there. It speaks of a name as of any unique key. */
function explainName(kind: string, name: string, error: ErrorDetails): ErrorDetails {
  if (!error.message.startsWith(`${nameKey(kind, name)} is held by ${kind}/`)) return error
  return { ...error, message: `the name "${name}" is taken by another ${kind}`, hint: 'Choose another name.' }
}

/**
 * Turn the error about an unknown field into HIVE_UPGRADE_PENDING, if this release has added the field, and say plainly
 * that a name is taken. Other errors are returned unchanged.
 */
export function explainError(control: Tables, entry: Entry, error: ErrorDetails): ErrorDetails {
  if (error.code !== 'HIVE_RESOURCE_DEFINITION' && error.code !== 'HIVE_KEY_TAKEN') return error
  const written = entry.type === 'role-wrote' ? (entry.body as EntryBodies['role-wrote']).fact : entry
  const { name = '', definition = {} } = written.body as Partial<EntryBodies['resource-created']>
  const kind = kindIn(control, written)
  if (error.code === 'HIVE_KEY_TAKEN') return explainName(kind, name, error)
  const field = laterFields(control, kind).find(one => Object.hasOwn(definition, one))
  return field === undefined
    ? error
    : errorFromCode(
        'HIVE_UPGRADE_PENDING',
        `"${field}" of ${kind}/${name} is new in this release, and the upgrade of the cluster is not finished; ` +
          'when every node is upgraded, run: hivemind upgrade finish'
      )
}

/** Apply `explainError` to each refused entry of a request. */
export function explainErrors(control: Tables, request: Request, answer: Answer): Answer {
  if (request.type !== 'propose' || answer.type !== 'proposed') return answer
  const results = answer.results.map((result, at) => {
    const draft = request.drafts[at]
    if (result.type !== 'refused' || draft === undefined) return result
    return { ...result, error: explainError(control, draft, result.error) }
  })
  return { ...answer, results }
}
