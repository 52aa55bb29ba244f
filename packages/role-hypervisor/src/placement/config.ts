/** Settings of the role `placement`. */
import { isAbsolute } from 'node:path'
import * as z from 'zod'

const path = z.string().refine(isAbsolute, 'expected an absolute path')

export const config = z.strictObject({
  scorer: path.or(z.literal('')).default('')
    .describe('Module of your own that scores nodes: it exports `score(guest, capacity)`. It must be on all voters.'),
  fence: z
    .strictObject({
      command: z
        .array(z.string().min(1).max(1_024))
        .max(64)
        .default([])
        .describe(
          'Program and arguments, in which {name}, {id} and {address} stand for those of the node; empty for none.'
        ),
      seconds: z
        .int()
        .min(10)
        .max(86_400)
        .default(60)
        .describe('How long a node is unreachable before the command runs.'),
      timeoutSeconds: z.int().min(1).max(600).default(30).describe('Time after which the command is killed.')
    })
    .prefault({})
    .describe('How unreachable nodes are switched off, so that guests with `--when-lost restart` start elsewhere.')
})
export type Config = z.output<typeof config>
