/** Waits until the examples have caught up without an admin's help, and throws if they have broken a law. */
import { deepStrictEqual } from 'node:assert'
import { setTimeout as pause } from 'node:timers/promises'
import { until } from '../../../rig/until.ts'
import { NODES } from '../site.ts'
import type { Stage } from '../stage.ts'

const POLL_MS = 300

/** Wait for something, with a fresh copy of the log for each look. */
export async function untilLogged({ workload }: Stage, what: string, holds: () => unknown): Promise<void> {
  await until(what, async () => {
    await pause(POLL_MS)
    await workload.readLeadersLog()
    return await holds()
  })
}

/** The databases must get all that is in the log now, once and in order. */
export async function auditBooks({ examples, workload }: Stage): Promise<void> {
  const { laws } = workload
  await workload.readLeadersLog()
  const charges = laws.charges.length
  const changes = laws.history.length
  const [violation] = await until(`${charges} charges and ${changes} inventory rows`, async () => {
    const books = await examples.books()
    await workload.readLeadersLog()
    const errors = laws.errors(books)
    if (errors.length > 0 || (books.charges.length >= charges && books.history.length >= changes)) return errors
    await pause(POLL_MS)
    throw new Error(`there are ${books.charges.length} and ${books.history.length}`)
  })
  if (violation !== undefined) throw new Error(violation)
}

export async function awaitAnotherReport(stage: Stage): Promise<void> {
  const { charges } = stage.workload.laws
  await stage.workload.readLeadersLog()
  const before = charges.length
  await untilLogged(stage, 'another report', () => charges.length > before)
}

export async function billAnotherReport(stage: Stage): Promise<void> {
  await awaitAnotherReport(stage)
  await auditBooks(stage)
}

/** Exactly these nodes must be registered and set up, and each must have the users that the log has. */
export async function auditNodes(stage: Stage, nodes: readonly string[] = NODES): Promise<void> {
  const { site, examples, workload } = stage
  await workload.without('users', () =>
    untilLogged(stage, 'all nodes to be set up', async () => {
      for (const node of nodes) {
        const users: unknown = JSON.parse(examples.fileOn(node, 'users-file/users.json'))
        deepStrictEqual({ node, users }, { node, users: workload.laws.users })
      }
      const listed = await examples.inventory.query<{ id: string; name: string; state: string }>(
        "select * from nodes where state != 'left' order by name"
      )
      deepStrictEqual(
        listed.map(({ name, state }) => [name, state]),
        nodes.map(name => [name, 'up'])
      )
      const { items: hosts } = await site.a.client.call('resource-list', { query: { kind: 'host' } })
      const files = new Map(listed.map(({ id, name }) => [id, examples.fileOn(name, 'host-setup/host.env')]))
      deepStrictEqual(
        files,
        new Map(hosts.map(({ name, definition }) => [name, `SERVER_ID=${definition['serverId']}\n`]))
      )
      return new Set(files.values()).size === nodes.length
    })
  )
}

/** The meters must report every connection that their nodes have accepted so far. */
export async function auditMeters(stage: Stage, nodes: readonly string[] = NODES): Promise<void> {
  const accepted = nodes.map(node => ({ node, total: stage.examples.acceptedBy(node) }))
  await untilLogged(stage, `the meters to report ${JSON.stringify(accepted)}`, () =>
    accepted.every(({ node, total }) => (stage.workload.laws.totals.get(node) ?? -1) >= total)
  )
}
