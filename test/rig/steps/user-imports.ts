/** Imports of many users into three voters, and what became of the lease of `accounts` meanwhile. */
import { randomBytes } from 'node:crypto'
import type { CommandResult } from '../commands.ts'
import type { Site } from '../site.ts'
import { until } from '../until.ts'

/** The name of the type and the length of the key, as RFC 8709 4 encodes them. */
const KEY_HEADER = Buffer.from('\0\0\0\x0bssh-ed25519\0\0\0\x20')

/** A table of the users PREFIX0, PREFIX1 and so on. Nobody has their private keys. */
export const userTable = (prefix: string, count: number): string =>
  [
    'name,key',
    ...Array.from(
      { length: count },
      (_, at) => `${prefix}${at},ssh-ed25519 ${Buffer.concat([KEY_HEADER, randomBytes(32)]).toString('base64')}`
    )
  ].join('\n')

interface Holder {
  readonly node: string
  readonly pid: number
  readonly fence: number | null
}
interface Counts {
  readonly created: number
  readonly unchanged: number
  readonly refused: number
}

export const countsOf = ({ stdout }: CommandResult): Counts => (JSON.parse(stdout) as { item: Counts }).item

export async function startAccounts(site: Site): Promise<void> {
  await site.voters(3)
  await site.a.run('role enable accounts')
}

export const accountsHolder = (site: Site): Promise<Holder> =>
  until('a holder of accounts', async () => {
    for (const { name: node, client } of site.nodes.values()) {
      const { here } = (await client.call('role-show', { params: { name: 'accounts' } })).item
      if (here?.state === 'ready' && here.pid !== null) return { node, pid: here.pid, fence: here.fence }
    }
    return null
  })

export const importUsers = (site: Site, node: string, table: string): Promise<CommandResult> =>
  site.node(node).try('user import - -o json', { input: table })

/** Import new users. An import that had to continue counts as a violation. @returns one sentence for each */
export async function checkImport(site: Site, node: string, prefix: string, count: number): Promise<readonly string[]> {
  const before = JSON.stringify(await accountsHolder(site))
  const result = await importUsers(site, node, userTable(prefix, count))
  const after = JSON.stringify(await accountsHolder(site))
  const isWhole = result.code === 0 && countsOf(result).created === count && !result.stderr.includes('interrupted')
  return [
    ...(isWhole ? [] : [`the import exited with ${result.code}: ${result.stderr}${result.stdout.slice(0, 500)}`]),
    ...(before === after ? [] : [`the holder was ${before}, and is ${after}`])
  ]
}
