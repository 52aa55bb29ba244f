/** `hivemind role doctor NAME`. */
import type { Role, RoleNode } from '@hivemind/api'
import { EXIT, HivemindError } from '@hivemind/base'
import { type Context, defineCommand } from '@hivemind/command'
import { checksText } from '@hivemind/command/health'
import { look } from '@hivemind/command/roles'
import { type Examined, isFailing, problemCheck, roleChecks } from './role-checks.ts'

export const roleDoctor = defineCommand({
  name: 'role doctor',
  about: 'Check a role and show how to fix problems.',
  details: 'This checks the code (manifest, handshake, settings, version), required capabilities, holders, behavior ' +
    'without a quorum, its process (state, crashes, memory) on a holder where it fails, or else on this node or any holder, and the ' +
    'problems that it reports. It changes nothing. Exit code 1 means that a check failed or a problem is critical, 5 ' +
    'that there is no such role.',
  examples: ['hivemind role doctor dns', 'hivemind role doctor pages -o json'],
  operands: [{ name: 'NAME', about: 'Name of an enabled role.' }],
  options: {},
  async run ({ operands: [name = ''] }, context) {
    const client = await context.client()
    const { item: role } = await client.call('role-show', { params: { name } })
    const status = await client.status()
    // An agent of 0.1.1 knows no problems.
    const problems = status.problems === undefined ? [] : (await client.call('problem-list')).items
    const items = [
      ...roleChecks(role, await examined(context, name), status, await holderOf(context, role)),
      ...problems.filter(problem => problem.role === name).map(problemCheck)
    ]
    context.output.show({ kind: 'CheckList', items, text: style => checksText(items, style) })
    return items.some(({ verdict }) => verdict === 'failing') ? EXIT.failure : EXIT.ok
  }
})

/** The process on a holder that fails, or else on any if this node holds none. */
async function holderOf (context: Context, { name, here, holding }: Role): Promise<RoleNode | null> {
  const names = holding.filter(({ reachable }) => reachable).map(one => one.name)
  const isHere = here !== null && here.fence !== null
  if (names.length === 0 || (isHere && (names.length === 1 || isFailing(here)))) return null
  const { nodes } = await look(await context.client(), name)
  const holders = (nodes ?? []).filter(({ node }) => names.includes(node))
  return holders.find(one => one.here !== null && isFailing(one.here)) ?? (isHere ? null : holders[0] ?? null)
}

/** The role's description by its own code. An error is a finding, too. */
async function examined (context: Context, name: string): Promise<Examined> {
  try {
    const client = await context.client()
    return (await client.call('role-describe', { params: { name }, body: {} })).item
  } catch (error) {
    if (error instanceof HivemindError) return error
    throw error
  }
}
