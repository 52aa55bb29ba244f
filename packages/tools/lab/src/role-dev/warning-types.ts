/** The warnings of `role dev`, whose cluster is temporary. */
import { type WarningTypes, warningFactory } from '@hivemind/base'

export const warningTypes = {
  reload: {
    reason: 'interruption',
    meaning: '`role dev` enables the role from scratch, or ignores a file that keeps changing.'
  },
  'setting-unknown': { reason: 'limit', meaning: 'The code that was just loaded has no such setting.' },
  'open-debugger': { reason: 'limit', meaning: "Node's debugger has no password." }
} as const satisfies WarningTypes

export const warningOf = warningFactory(warningTypes)
