import type { RouteContract } from '../contract.ts'
import { debugReport, debugSettings } from '../schemas/debug.ts'
import { one } from '../schemas/envelope.ts'
import { debugState } from '../schemas/status.ts'
import { found, waits } from './route-errors.ts'

export const debugContract = {
  'debug-state': {
    about: 'Show the internal state for checkers and bug reports.',
    response: one('DebugState', debugState),
    errors: []
  },
  'debug-show': {
    about: 'Show the log level and the trace of an agent.',
    response: one('DebugSettings', debugSettings),
    errors: [...waits, ...found]
  },
  'debug-set': {
    about: 'Change the log level of an agent, or switch its trace on or off, until it stops at the latest.',
    response: one('DebugSettings', debugSettings),
    errors: [...waits, ...found]
  },
  'debug-report': {
    about: 'Get the state, the metrics and the filtered log of an agent, for a bug report.',
    response: one('DebugReport', debugReport),
    errors: [...waits, ...found]
  }
} as const satisfies Readonly<Record<string, RouteContract>>
