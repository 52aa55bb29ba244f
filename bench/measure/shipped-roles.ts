/** All shipped roles in a cluster of a bench. Each runs on every voter where it can, and has nothing to do. */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { freePort, type Site, until } from '../../test/rig/index.ts'
import { localSettings } from '../../test/rig/steps/local-settings.ts'

/** Roles that listen on a port. The voters share one machine, so only one of them holds these. */
const LISTENING = new Set(['dns', 'nginx', 'package-server', 'ssh-proxy'])

/** Enable them, and wait until they work. */
export async function enableShippedRoles(site: Site): Promise<void> {
  const { client } = await site.leader()
  const enabled = []
  for (const { name } of SHIPPED_ROLES) {
    const config = localSettings(name, await freePort(), site.directory)
    const body = {
      source: { type: 'package', at: name } as const,
      config,
      ...(LISTENING.has(name) ? { members: ['a'] } : {})
    }
    await client.call('role-enable', { body }, { deadlineMs: 120_000 })
    enabled.push(name)
  }
  for (const role of enabled) {
    await until(`the role ${role}`, () =>
      client.askRole({ role, ask: 'none' }).then(
        () => false,
        ({ code }: { readonly code?: string }) => code === 'HIVE_ROLE_ASK'
      )
    )
  }
}

/** Stop the agents together with the programs of their roles, which would outlive them. */
export async function stopWithRoles(site: Site): Promise<void> {
  for (const name of site.nodes.keys()) await site.node(name).run('agent stop --processes')
}
