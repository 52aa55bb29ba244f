/** Settings of the role `placement`. */
import { isAbsolute } from 'node:path'
import { CLOUD_NAMES, type CloudName, powerSettings } from '@hivemind/clouds'
import * as z from 'zod'

const path = z.string().refine(isAbsolute, 'expected an absolute path')
const machine = z
  .string()
  .regex(
    new RegExp(`^(${CLOUD_NAMES.join('|')}):[A-Za-z0-9-]{1,64}$`),
    `expected PROVIDER:ID, where the provider is one of ${CLOUD_NAMES.join(', ')}`
  )
/** `fence.machines` takes the IDs of nodes, because a name can pass to a new node on another machine. */
const NODE_ID = /^12D3KooW\w+$/

export const config = z.strictObject({
  scorer: path
    .or(z.literal(''))
    .default('')
    .describe('Custom module that scores nodes by exporting `score(guest, capacity)`. It must exist on all voters.'),
  fence: z
    .strictObject({
      command: z
        .array(z.string().min(1).max(1_024))
        .max(64)
        .default([])
        .describe(
          "Program and arguments; {name}, {id} and {address} are replaced with the node's values. Empty for none."
        ),
      seconds: z
        .int()
        .min(10)
        .max(86_400)
        .default(60)
        .describe('How long a node must be unreachable before it is powered off.'),
      timeoutSeconds: z
        .int()
        .min(1)
        .max(600)
        .default(30)
        .describe('How long to wait for the command or the provider before retrying.'),
      // The stored manifest of release 0.1.2 refuses these settings. A default would reach the log, so they have none.
      promote: z
        .boolean()
        .optional()
        .describe('Whether to power off a lost node and promote the standbys of its volumes.'),
      providers: z.strictObject(powerSettings).optional().describe('Cloud providers used to power off machines.'),
      machines: z
        .record(z.string(), machine)
        .optional()
        .describe("Each node's machine as PROVIDER:ID, keyed by node ID. Not needed for pool machines."),
      lineage: z
        .int()
        .min(0)
        .optional()
        .describe(
          'Re-enables fencing in a restored or recovered cluster. The `fence-unconfirmed` problem shows the value.'
        )
    })
    .prefault({})
    .describe('How to power off unreachable nodes, so that their guests can start elsewhere.')
})
export type Config = z.output<typeof config>
export type FenceSettings = Config['fence']

/** @param text - a value of `fence.machines` */
export function parseMachine(text: string): { readonly provider: CloudName; readonly id: string } {
  const [provider, id] = text.split(':') as [CloudName, string]
  return { provider, id }
}

export function checkConfig({ fence: { command, promote, providers = {}, machines = {} } }: Config): string | null {
  if (promote === true && command.length === 0 && Object.keys(providers).length === 0)
    return 'fence.promote needs a way to switch nodes off: set fence.providers or fence.command'
  const seen = new Set<string>()
  for (const [node, text] of Object.entries(machines)) {
    const { provider } = parseMachine(text)
    if (!NODE_ID.test(node)) return `fence.machines contains "${node}", expected a node ID: hivemind node show ${node}`
    if (providers[provider] === undefined) return `the machine ${text} needs fence.providers.${provider}.url`
    if (seen.has(text)) return `fence.machines assigns the machine ${text} to two nodes`
    seen.add(text)
  }
  return null
}
