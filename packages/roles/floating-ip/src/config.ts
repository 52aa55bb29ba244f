/** Settings of the role: providers with reserved addresses. Their tokens are secrets. */
import { accountSettings } from '@hivemind/clouds'
import * as z from 'zod'

export const config = z.strictObject({
  providers: z.strictObject(accountSettings).default({}).describe('Providers that have reserved addresses.')
})
export type Config = z.output<typeof config>
