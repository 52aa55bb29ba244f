/** The parts that the rows of the tables of losses share. */
import type { Client } from '@hivemind/api'
import { DEPLOYER } from '@hivemind/contracts'
import { type Site, until } from '../rig/index.ts'
import { recordInput } from './recorded-ask.ts'
import type { LossCase } from './ways.ts'

export type Terms = { readonly accept?: string[] }

export const ask =
  (role: string, name: string, input: object) =>
  async (client: Client, terms: Terms): Promise<unknown> =>
    await client.askRole({ role, ask: name, input, deadlineMs: 60_000, ...terms })

export function casesOn(site: Site) {
  const resources = (kind: string) => async (): Promise<unknown> =>
    (await site.a.client.call('resource-list', { query: { kind } })).items.map(({ name, definition }) => [
      name,
      definition
    ])

  const roleNamed = async (name: string) =>
    (await site.a.client.call('role-list')).items.find(role => role.name === name)

  /** @param before - the `--set` that protects; `after` takes that back */
  const setting = (role: string, before: string, after: Record<string, unknown>) =>
    ({
      async setUp() {
        // A call of the API does not wait for its update.
        await until('the end of the update', async () => !(await roleNamed(role))?.update)
        await site.a.run(`role update ${role} --set ${before}`)
      },
      command: `role update ${role} ${Object.entries(after)
        .map(([name, value]) => `--set ${name}=${JSON.stringify(value)}`)
        .join(' ')}`,
      async api(client, terms) {
        const config = { ...(await roleNamed(role))?.config, ...after } as never
        return await client.call(
          'role-update',
          { params: { name: role }, body: { config, ...terms } },
          { deadlineMs: 60_000 }
        )
      },
      state: async () => {
        const { config, update } = (await roleNamed(role)) ?? {}
        return [config, update]
      }
    }) satisfies Partial<LossCase>

  /** Sends the deployer what a command sends in its dry run. A release also names the version that it has planned. */
  const deployerAsk =
    (name: string, dryRun: string, losses: readonly string[]) =>
    async (client: Client, terms: Terms): Promise<unknown> => {
      const input = await recordInput(site, name, dryRun.split(' '))
      const body = { input: input as never, dryRun: true, accept: [...losses] }
      const { item } = await client.call('role-ask', { params: { name: DEPLOYER, ask: name }, body })
      const order = name === 'app-apply' ? { ...input, version: Object(item.answer).version } : input
      return await ask(DEPLOYER, name, order)(client, terms)
    }

  return { deployerAsk, resources, roleNamed, setting }
}
