/** Refuses a new deployer token while a malicious image could escape from the runc of a node, and become root there. */

import { checkAccepted, HivemindError, type Loss } from '@hivemind/base'
import { shippedRoleOf } from '@hivemind/catalogue'
import { type Role, TOKEN_KIND } from '@hivemind/control'
import { roleErrorOf } from '@hivemind/role/protocol'
import type { AnyCall } from './call.ts'
import { queryHolder } from './holder-queries.ts'
import { acceptedIn, type LossTerms, type ResourceChange } from './loss-checks.ts'

const ACCEPTED = 'unprotects:nodes'

const isDeployerToken = (row: ResourceChange['after']): boolean =>
  row?.kind === TOKEN_KIND && row.definition['permission'] === 'deployer'

/** The shipped role that knows the runc of each node watches the tokens too, to report the same risk as a problem. */
const warnsAboutTokens = ({ id, source, watches }: Role): boolean =>
  watches.resources.includes(TOKEN_KIND) &&
  shippedRoleOf(id, source)?.asks.some(({ name }) => name === 'warnings') === true

/** @throws {HivemindError} HIVE_LOSS_REFUSED, HIVE_ROLE_UNCHECKED */
export async function checkDeployerTokens(
  call: AnyCall,
  changes: readonly ResourceChange[],
  terms: LossTerms
): Promise<void> {
  if (!changes.some(({ before, after }) => isDeployerToken(after) && !isDeployerToken(before))) return
  const role = [...call.node.control().roles.values()].find(warnsAboutTokens)
  if (role === undefined || acceptedIn(terms).includes(ACCEPTED)) return
  const losses = (await askWarnings(call, role.id))
    .filter(({ object }) => object.startsWith('runc/') && object !== 'runc/unknown')
    .map(
      ({ cause, remedy }): Loss => ({
        kind: 'unprotects',
        name: 'nodes',
        text: `lets a deployer run any image, and ${cause}`,
        remedy
      })
    )
  checkAccepted(losses)
}

interface Advisory {
  readonly object: string
  readonly cause: string
  readonly remedy: string
}

async function askWarnings(call: AnyCall, role: string): Promise<readonly Advisory[]> {
  try {
    const query = { role, ask: 'warnings', input: {} }
    return (await queryHolder(call, query, Math.ceil(call.deadlineMs / 2), call.stopping)) as readonly Advisory[]
  } catch (cause) {
    if (!(cause instanceof HivemindError)) throw cause
    const message = `the role ${role} cannot tell now whether the nodes have a safe runc: ${cause.message}`
    throw new HivemindError(roleErrorOf('HIVE_ROLE_UNCHECKED', message), { cause })
  }
}
