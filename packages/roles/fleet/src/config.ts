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
    .describe('Directory with the data of the machines.'),
  command: z
    .array(z.string().max(1_024))
    .min(1)
    .max(16)
    .default(['hivemind'])
    .describe(
      'Program of the machines with its first arguments. If hivemind is not on the PATH, it is this installation.'
    ),
  isolation: isolationSetting.describe(
    'Whether each machine has a network, an /etc and a host name of its own; auto for where that works.'
  ),
  soldOut: z.array(z.string().max(64)).max(16).optional().describe('Sizes that it refuses, to try fallbacks.'),
  failEvery: z.int().min(2).max(1_000).optional().describe('Of so many calls, one is answered with 429 or 500.')
})

export const config = z.strictObject({
  providers: z
    .object({
      ...accountSettings,
      local: localProvider.optional().describe('Agents on this computer, for tests and demos.')
    })
    .catchall(moduleSetting)
    .default({})
    .describe('Providers that pools may use. Any other name is one of your own, with the path of its `module`.'),
  package: z
    .strictObject({
      url: z
        .string()
        .max(512)
        .regex(/^https?:\/\/[A-Za-z0-9._:[\]/@%+-]+$/, 'expected a URL of letters, digits and ._:/@%+-')
        .optional()
        .describe('Where machines download it; by default from nodes with the role package-server.'),
      sha256: z
        .string()
        .regex(/^[0-9a-f]{64}$/, 'expected 64 hexadecimal digits')
        .describe('SHA-256 of the file.')
    })
    .optional()
    .describe('Debian package that new machines install; by default that of hivemind package add.'),
  budget: z
    .int()
    .min(0)
    .max(1_000_000_000)
    .default(0)
    .describe('Limit for the machines of all pools a month, in cents; 0 for none.'),
  mail: z
    .strictObject({
      from: z.email().describe('Sender.'),
      to: z.array(z.email()).min(1).max(16).describe('Recipients.')
    })
    .optional()
    .describe('E-mail with notices about budgets. The server is in the secret fleet-smtp.'),
  lineage: z
    .int()
    .min(0)
    .optional()
    .describe('Lets a restored cluster create and delete machines. The problem `fleet-unconfirmed` has the value.'),
  reportSeconds: z.int().min(1).max(300).default(5).describe('Seconds between the reports of connections of a node.')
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
