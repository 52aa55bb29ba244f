/** The clients of law 7, which must always fail: a visitor without the password, a disabled user, a revoked token. */
import { runSystem, until } from '../../rig/index.ts'
import type { Clients } from './clients.ts'
import type { Journal } from './journal.ts'
import { addUser, type MachineSite } from './site.ts'
import { NODES } from './steps.ts'
import { OFFICE, SSH_NODE } from './workload.ts'

const FORMER_USER = 'bob'
const TOKEN = 'former-ci'
const SECRET = 'nginx.staff'

interface Stranger {
  readonly client: string
  readonly nodes: readonly string[]
  readonly pauseMs: number
  /** Resolves if the node lets the stranger in. */
  readonly enter: (node: string) => Promise<unknown>
}

async function admittingNodes({ nodes, enter }: Stranger): Promise<readonly string[]> {
  const results = await Promise.allSettled(nodes.map(enter))
  return nodes.filter((_, at) => results[at]?.status === 'fulfilled')
}

const visitorsOf = (clients: Clients, host: string): readonly Stranger[] =>
  ['/', `${OFFICE.path}/`].map(path => ({
    client: `a visitor of ${host}${path} without the password`,
    nodes: NODES,
    pauseMs: 1_000,
    enter: node => clients.request(node, { path, headers: { host } })
  }))

/** Each stranger gets in before its access is closed, so that a client that can never succeed is noticed. */
export async function shutOutStrangers(site: MachineSite, clients: Clients, journal: Journal): Promise<void> {
  const users = `${OFFICE.user}:${runSystem('openssl', 'passwd', '-6', OFFICE.password)}`
  const [token] = await Promise.all([
    site.a.run(`access-token create ${TOKEN}`),
    site.a.run(`secret set ${SECRET} --roles nginx --file`, site.write('htpasswd', users)),
    addUser(site, FORMER_USER),
    ...NODES.map(node => site.node(node).run('agent https on'))
  ])
  const strangers: readonly Stranger[] = [
    ...visitorsOf(clients, OFFICE.host),
    { client: 'the disabled ssh user', nodes: [SSH_NODE], pauseMs: 5_000, enter: () => clients.logIn(FORMER_USER) },
    { client: 'the revoked token', nodes: NODES, pauseMs: 5_000, enter: node => clients.callApi(node, token.trim()) }
  ]
  for (const one of strangers)
    await until(`${one.client} to get in`, async () => (await admittingNodes(one)).length === one.nodes.length)
  await Promise.all([
    site.a.run(`route change ${OFFICE.host} --auth ${SECRET}`),
    site.a.run(`user disable ${FORMER_USER}`),
    site.a.run(`access-token revoke ${TOKEN}`)
  ])
  await Promise.all(
    [...strangers, ...visitorsOf(clients, OFFICE.otherHost)].map(one =>
      clients.repeat(one.pauseMs, async () =>
        journal.record({ type: 'accessAttempt', client: one.client, admittedBy: await admittingNodes(one) })
      )
    )
  )
}
