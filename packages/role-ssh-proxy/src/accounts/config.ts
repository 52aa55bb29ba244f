/** The role has no settings. */
import * as z from 'zod'

export const config = z.strictObject({})
