/** Settings of the role: providers with reserved addresses. Their tokens are secrets. */
import { accountSettings } from '@hivemind/clouds'
import * as z from 'zod'

export const config = z.strictObject({
  providers: z.strictObject(accountSettings).default({}).describe('Cloud providers where addresses are reserved.')
})
export type Config = z.output<typeof config>
