/**
 * The check of ssh users in the test harness. It refuses invalid names, text without a public key, and keys of other
 * users. The `accounts` role also checks the content of keys, and the form of groups, quotas and dates.
 */
import { HivemindError } from '@hivemind/base'
import { errorOf } from '../errors.ts'
import { USER } from '../ssh.ts'
import type { ResourceRow } from '../state/state.ts'

const NAME = /^[a-z0-9_][a-z0-9._-]{0,62}$/
/** In base64, every public key begins like this. */
const BLOB = /(?<!\S)AAAA\S*/g

const linesOf = ({ definition }: ResourceRow): readonly string[] => USER.schema.safeParse(definition).data?.keys ?? []
const blobsOf = (user: ResourceRow): readonly string[] => linesOf(user).flatMap(line => line.match(BLOB) ?? [])

/** @throws {HivemindError} HIVE_ROLE_DECLINED */
export function checkUser(user: ResourceRow, resources: readonly ResourceRow[]): void {
  const problem = problemOf(user, resources)
  if (problem === null) return
  throw new HivemindError(errorOf('HIVE_ROLE_DECLINED', `cannot write user/${user.name}: accounts: ${problem}`))
}

function problemOf(user: ResourceRow, resources: readonly ResourceRow[]): string | null {
  if (!NAME.test(user.name)) return `the name "${user.name}" is invalid`
  if (linesOf(user).some(line => line.includes('PRIVATE KEY') || line.match(BLOB) === null))
    return 'this is not a public key; expected a line such as "ssh-ed25519 AAAA... name"'
  const blobs = blobsOf(user)
  const owner = resources.find(
    other => other.kind === USER.name && other.id !== user.id && blobsOf(other).some(blob => blobs.includes(blob))
  )
  return owner === undefined ? null : `the key belongs to ${owner.name}`
}
