/**
 * Goal: a proxy that is out of its cluster serves nobody, because it would never learn that a user is disabled.
 * Method: real agents with sshd, each of which ends its membership in another way while a user is connected.
 *
 * Roles: ssh-proxy.
 */
import { execFileSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { userInfo } from 'node:os'
import t from 'tap'
import { Client, serveEcho } from '../rig/clients/ssh-clients.ts'
import { freePort, isAlive, Site, until } from '../rig/index.ts'

const skip = !['/usr/sbin/sshd', '/usr/bin/ssh'].every(path => existsSync(path)) && 'needs sshd and ssh'
const account = process.getuid?.() === 0 ? 'nobody' : userInfo().username

/** While the node waits for the end of this program, a role that still worked could start its own again. */
const SLOW_ROLE = `import { defineRole } from '@hivemind/role'
import * as z from 'zod'
export const role = defineRole({
  name: 'slow', version: '1.0.0', holders: 'every', degraded: 'continue', config: z.object({}), select: () => null,
  processes: {
    server: { lifetime: 'role', outlives: ['stopping'], command: ['/bin/sh', '-c', 'trap "sleep 4" TERM; sleep 999'] }
  },
  reconcile: async (_view, context) => { await context.process('server').start() }
})
`

/** Far more than the logins of a test need. */
const MOVED_BYTES = 200_000

const ENDS: Readonly<Record<string, (site: Site) => Promise<void>>> = {
  async 'is removed'(site) {
    await site.a.run('node remove b --yes')
    await until('the end of its agent', async () => !isAlive(site.b.pid))
  },
  async 'learns of its removal at its next start'(site) {
    await site.b.kill()
    await site.a.run('node remove b --yes')
    await site.b.runToEnd()
  },
  async 'is reset'(site) {
    await site.b.kill()
    await site.b.run('agent reset --yes')
  }
}

for (const [title, end] of Object.entries(ENDS)) {
  t.test(`a proxy that ${title} ends its sessions and closes its port`, { skip }, async t => {
    const site = new Site({ t, timeout: '60s' })
    t.teardown(async () => await site.b.try('agent stop --processes'))
    await site.init('a')
    await site.join('b', 'a')
    const target = `127.0.0.1:${(await serveEcho()).port}`
    const port = await freePort()
    const settings = JSON.stringify({ port, address: '127.0.0.1', targets: [target] })
    await site.a.run(`role enable ssh-proxy --on b --config ${settings}`)
    site.write('slow.ts', SLOW_ROLE)
    await site.a.run(`role enable ${site.path('slow.ts')} --on b`)
    const key = site.path('ada.key')
    execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', key])
    await until('the role accounts', async () => await site.a.run('user list -o json'))
    await site.a.run('user add ada', readFileSync(`${key}.pub`, 'utf8'))
    await until('the user on the proxy', async () => /"state": ?"synced"/.test(await site.a.run('user sync --json')))
    const connect = (): Client => {
      const client = new Client(['-i', key, '-p', String(port), '-W', target, `${account}@127.0.0.1`])
      t.teardown(() => {
        client.child.kill()
      })
      return client
    }
    const session = connect()
    await session.echo('before')
    const usage = async (): Promise<number> =>
      Number(/"bytes": ?(\d+)/.exec(await site.a.run('user usage ada -o json'))?.[1])
    const move = async (client: Client, total: number, bytes = total): Promise<void> => {
      await client.echo('x'.repeat(bytes / 2))
      await until('the report of the usage', async () => (await usage()) >= total)
    }
    const returns = title === 'is removed'
    if (returns) await move(session, MOVED_BYTES)

    await end(site)
    await t.rejects(connect().echo('after'), /Connection refused/)
    await t.rejects(session.echo('after'), /ssh has ended/)
    if (!returns) return

    await site.b.run('agent reset --yes')
    await site.join('b', 'a')
    await site.a.run('node add b --role ssh-proxy')
    const next = await until('a new session', async () => {
      const client = connect()
      await client.echo('again')
      return client
    })
    await move(next, 4 * MOVED_BYTES, 3 * MOVED_BYTES)
    t.equal(Math.floor((await usage()) / MOVED_BYTES), 4, 'the usage under its former id counts once')
  })
}
