/** The secrets in the definitions of guests, which every viewer can read. Pure. */
import { findNewSecrets, findSecrets, secretFieldsIn } from '@hivemind/contracts'
import type { Loss, Problem, ResourceRow } from '@hivemind/role'
import { problem } from '../problem-types/index.ts'
import type { PlacementView } from '../view.ts'

type Definition = ResourceRow['definition']

/** The deployer checks replicas itself. */
function freeTextOf({ replica, environment, userData, command, entrypoint, healthCheck }: Definition): object {
  return replica === undefined ? { environment, userData, command, entrypoint, healthCheck } : {}
}

const USER_DATA_REMEDY =
  'User data cannot be stored as a secret. Use SSH keys or password hashes, or copy the secret into the running guest.'
const CONTAINER_REMEDY =
  'A guest cannot use stored secrets. Run it from a Compose file instead, whose variables are stored as secrets.'

/** @param before - its secrets are in the log already, and so are no further loss */
export const secretLosses = (name: string, after: Definition, before: Definition = {}): Loss[] =>
  secretFieldsIn(findNewSecrets(freeTextOf(after), freeTextOf(before))).map(field => ({
    kind: 'reveals',
    name,
    text: `shows every viewer what looks like a secret, in the ${field} of ${name}`,
    remedy: field === 'userData' ? USER_DATA_REMEDY : CONTAINER_REMEDY
  }))

/** Problems are computed every few seconds, and a definition is replaced when it changes. */
const REVEALING_FIELDS = new WeakMap<Definition, readonly string[]>()

export const secretProblems = ({ vms, rows }: Pick<PlacementView, 'vms' | 'rows'>): Problem[] =>
  [...vms.values()].flatMap(({ id, name }) => {
    const { definition = {} } = rows.get(id) ?? {}
    const fields = REVEALING_FIELDS.getOrInsertComputed(definition, () =>
      secretFieldsIn(findSecrets(freeTextOf(definition)))
    )
    return fields.length === 0 ? [] : [problem('guest-reveals-secret', `vm/${name}`, { name, fields })]
  })
