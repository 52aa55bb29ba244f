/** Settings of the role. */
import { isAbsolute } from 'node:path'
import { ipFamily } from '@hivemind/role'
import * as z from 'zod'

export const config = z.strictObject({
  file: z
    .string()
    .max(1_024)
    .refine(isAbsolute, 'expected an absolute path')
    .optional()
    .describe('Path to a package on each node. Overrides the added package.'),
  port: z.int().min(1).max(65_535).default(7_455).describe('TCP port that machines download from.'),
  address: z
    .string()
    .refine(text => ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address')
    .optional()
    .describe('Address to listen on. The default is all addresses of the node.'),
  downloads: z.int().min(1).max(100).default(10).describe('Maximum concurrent downloads; other machines wait.'),
  megabytesPerSecond: z.number().min(0.1).max(10_000).default(20).describe('Speed limit for each download.')
})
export type Config = z.output<typeof config>
