/** Floating addresses of the role `floating-ip`. Pure. */
import { ipFamily, NAMES } from '@hivemind/base'
import * as z from 'zod'
import { defineKind, textField } from '../kind.ts'

/** Value of `former` when any node may still have the address. */
export const ANYBODY = '*'

export const ADDRESS = defineKind('address', {
  ip: z
    .string()
    .refine(text => ipFamily(text) !== 0, 'expected an IPv4 or IPv6 address')
    .min(2)
    .max(45)
    .meta({ key: 'ip', description: 'IPv4 or IPv6 address.' }),
  prefix: z.int().min(1).max(128).describe('Prefix length of its network.'),
  interface: z
    .string()
    .max(15)
    .regex(/^[\w.-]*$/, 'expected an interface name')
    .describe("Network interface; empty to use the interface on the address's network.")
    .default(''),
  nodes: z
    .array(z.string().max(128).regex(NAMES.reference.pattern, `expected ${NAMES.reference.expected}`))
    .max(64)
    .describe('Nodes that may hold the address, in order of preference; empty for all that run the role.')
    .default([]),
  check: textField(1_024, 'Health check on the holding node: a URL, or tcp://HOST:PORT; empty for none.'),
  /** In the schema that it gives the log, the role narrows this field to the providers that it knows. */
  provider: z.string().describe('Provider that reserved the address; empty for none.').default(''),
  holder: textField(128, 'ID of the node that holds the address, or is about to; empty for none.'),
  former: textField(128, 'ID of another node that may still hold the address, * for any, or empty for none.', ANYBODY),
  moveTo: textField(128, 'ID of the node that an operator is moving the address to; empty for none.'),
  reason: textField(256, 'Why the holder was chosen.'),
  since: z.int().min(0).describe('When the holder got the address, in milliseconds since 1970.').default(0)
})
