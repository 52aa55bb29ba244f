/** Refuses the targets of a command at once, by what their names resolve to on this node. */
import { lookUp } from '../nginx/server-addresses.ts'
import { closedProblem, type NamedServer, refusalText, type TargetRule } from './rule.ts'

/** A name that is not found passes: each balancer checks the addresses that it finds. @throws for a closed address */
export async function checkServers (servers: readonly NamedServer[], rule: TargetRule): Promise<void> {
  await Promise.all(servers.map(async ({ host: name, port, text }) => {
    for (const host of await lookUp(name).catch(() => [])) {
      const problem = closedProblem({ host, port }, rule)
      if (problem !== null) throw new Error(`${text} is closed, since ${refusalText(problem, { host, port })}`)
    }
  }))
}
