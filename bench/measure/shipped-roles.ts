/** All shipped roles in a cluster of a bench. Each runs on every voter where it can, and has nothing to do. */
import { SHIPPED_ROLES } from '@hivemind/catalogue'
import { expectOk, type Fleet, until } from '../../test/rig/fleet.ts'
import { localSettings } from '../../test/rig/steps/local-settings.ts'
import { freePort } from '../../test/rig/ports.ts'

/** Roles that listen on a port. The voters share one machine, so only one of them holds these. */
const LISTENING = new Set(['dns', 'nginx', 'package-server', 'ssh-proxy'])

/** Enable them, and wait until they work. */
export async function enableShippedRoles(fleet: Fleet): Promise<void> {
  const { client } = await fleet.leader()
  const enabled = []
  for (const { name } of SHIPPED_ROLES) {
    const config = localSettings(name, await freePort(), fleet.directory)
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
export async function stopWithRoles(fleet: Fleet): Promise<void> {
  for (const name of fleet.agents.keys()) expectOk(await fleet.run(name, ['agent', 'stop', '--processes']))
}
