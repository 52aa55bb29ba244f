
import type { RouteContract } from '../contract.ts'
import { list, one } from '../schemas/envelope.ts'
import * as processes from '../schemas/processes.ts'
import { found, waits } from './route-errors.ts'

export const processContract = {
  'process-list': {
    about: 'List processes, optionally by node, role or tags.',
    response: list('ProcessList', processes.process),
    errors: found
  },
  'process-show': {
    about: 'Show a process.',
    response: one('Process', processes.process),
    errors: found
  },
  'process-add': {
    about: 'Add roles and their processes to a node and allocate ports, all or nothing.',
    response: one('ProcessesAdded', processes.processesWritten),
    errors: [...waits, ...found]
  },
  'process-want': {
    about: 'Start, stop or restart a managed process.',
    response: one('ProcessWanted', processes.processWritten),
    errors: [...waits, ...found]
  },
  'process-remove': {
    about: 'Remove a stopped process and release its ports.',
    response: one('ProcessRemoved', processes.processWritten),
    errors: [...waits, ...found]
  },
  'process-lines': {
    about: 'Show the latest output of a process on this node.',
    response: one('ProcessLines', processes.printed),
    errors: found
  },
  'member-drain': {
    about: 'Drain a member and move its roles, or cancel the drain.',
    response: one('MemberDrained', processes.drained),
    errors: [...waits, ...found]
  }
} as const satisfies Readonly<Record<string, RouteContract>>
