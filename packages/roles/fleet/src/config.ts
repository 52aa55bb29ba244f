/** Settings of the role. Tokens are secrets: settings are in the log, where everybody reads them. */

import { isAbsolute } from 'node:path'
import { accountSettings, loadModule, MODULE_SECRETS, moduleSetting, TOKEN_SECRETS } from '@hivemind/clouds'
import type { ConfigCheck } from '@hivemind/role'
import * as z from 'zod'
import { isolationSetting } from './local/isolation.ts'

const localProvider = z.strictObject({
  directory: z
    .string()
    .max(80)
    .refine(isAbsolute, 'expected an absolute path')
    .describe("Directory for the machines' data."),
  command: z
    .array(z.string().max(1_024))
    .min(1)
    .max(16)
    .default(['hivemind'])
    .describe(
      'Command that the machines run, with initial arguments. If hivemind is not on the PATH, this installation ' +
        'is used.'
    ),
  isolation: isolationSetting.describe(
    'Whether each machine gets its own network, /etc and host name; auto isolates machines where supported.'
  ),
  soldOut: z
    .array(z.string().max(64))
    .max(16)
    .optional()
    .describe('Sizes to treat as sold out, for testing fallbacks.'),
  failEvery: z.int().min(2).max(1_000).optional().describe('Fail one in this many calls with status 429 or 500.')
})

export const config = z.strictObject({
  providers: z
    .object({
      ...accountSettings,
      local: localProvider.optional().describe('Agents on this computer, for tests and demos.')
    })
    .catchall(moduleSetting)
    .default({})
    .describe('Providers that pools may use. Any other name defines a custom provider, loaded from its `module` path.'),
  package: z
    .strictObject({
      url: z
        .string()
        .max(512)
        .regex(/^https?:\/\/[A-Za-z0-9._:[\]/@%+-]+$/, 'expected a URL of letters, digits and ._:/@%+-')
        .optional()
        .describe('Download URL. Defaults to nodes with the package-server role.'),
      sha256: z
        .string()
        .regex(/^[0-9a-f]{64}$/, 'expected 64 hexadecimal digits')
        .describe('SHA-256 of the file.')
    })
    .optional()
    .describe('Debian package that new machines install. Defaults to the one added with hivemind package add.'),
  budget: z
    .int()
    .min(0)
    .max(1_000_000_000)
    .default(0)
    .describe('Monthly budget for all pools, in cents; 0 for no limit.'),
  mail: z
    .strictObject({
      from: z.email().describe('Sender.'),
      to: z.array(z.email()).min(1).max(16).describe('Recipients.')
    })
    .optional()
    .describe('Send budget alerts by email. Store the server URL in the fleet-smtp secret.'),
  lineage: z
    .int()
    .min(0)
    .optional()
    .describe(
      'Lets a restored cluster create and delete machines. The `fleet-unconfirmed` problem shows the value to set.'
    ),
  reportSeconds: z.int().min(1).max(300).default(5).describe('How often a node reports its connections, in seconds.')
})
export type Config = z.output<typeof config>

/** The setting of a provider that a team has added; undefined for any other name. */
export const moduleOf = ({ providers }: Config, name: string): z.output<typeof moduleSetting> | undefined =>
  moduleSetting.safeParse(providers[name]).data

export const hasProvider = ({ providers }: Pick<Config, 'providers'>, name: string): boolean =>
  Object.hasOwn(providers, name)

export async function checkConfig(config: Config, { runsHere }: ConfigCheck<Config>): Promise<string | null> {
  for (const name of Object.keys(config.providers)) {
    if (!/^[a-z][a-z0-9-]{0,39}$/.test(name))
      return `provider "${name}": expected at most 40 lower-case letters, digits and dashes`
    const path = moduleOf(config, name)?.module
    const error =
      path !== undefined && runsHere
        ? await loadModule(path).then(
            () => null,
            (error: Error) => error
          )
        : null
    if (error !== null) return `the module of provider ${name} cannot be used: ${error.message}`
  }
  return null
}

/** The text that new machines run at their first start, instead of the default. */
export const USER_DATA_SECRET = 'fleet-user-data'
/** URL that gets notices about budgets as JSON. */
export const WEBHOOK_SECRET = 'fleet-webhook'
/** URL of the mail server, such as `smtps://user:password@mail.example.org`. */
export const MAIL_SECRET = 'fleet-smtp'
export const SECRETS = [...TOKEN_SECRETS, MODULE_SECRETS, USER_DATA_SECRET, WEBHOOK_SECRET, MAIL_SECRET]
