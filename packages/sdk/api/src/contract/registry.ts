
import type { RouteContract } from '../contract.ts'
import { list, one } from '../schemas/envelope.ts'
import * as registry from '../schemas/registry.ts'
import { found, waits } from './route-errors.ts'

export const registryContract = {
  'resource-list': {
    about: 'List resources, optionally by kind, tags or parent.',
    response: list('ResourceList', registry.resource),
    errors: found
  },
  'resource-show': {
    about: 'Show a resource. The name can be NAME, KIND/NAME or an ID.',
    response: one('Resource', registry.resourceShown),
    errors: found
  },
  'resource-create': {
    about: 'Create a resource and claim its unique keys.',
    response: one('ResourceCreated', registry.resourceWritten),
    errors: [...waits, ...found]
  },
  'resource-change': {
    about: 'Change a resource. Omitted fields stay the same.',
    response: one('ResourceChanged', registry.resourceWritten),
    errors: [...waits, ...found]
  },
  'resource-remove': {
    about: 'Remove a resource and release its unique keys.',
    response: one('ResourceRemoved', registry.resourceWritten),
    errors: [...waits, ...found]
  },
  'resource-batch': {
    about: 'Create resources, or change their definitions. The response has an outcome for each, in the same order.',
    response: list('ResourceOutcomeList', registry.resourceOutcome),
    errors: waits
  },

  'kind-list': {
    about: 'List resource kinds with a schema.',
    response: list('KindList', registry.kindShown),
    errors: []
  },
  'kind-show': {
    about: 'Show a resource kind and its schema.',
    response: one('Kind', registry.kindShown),
    errors: found
  },
  'kind-define': {
    about: 'Define or replace the schema of a resource kind.',
    response: one('KindDefined', registry.kindWritten),
    errors: [...waits, ...found]
  },
  'kind-remove': {
    about: 'Remove the schema of a resource kind.',
    response: one('KindRemoved', registry.kindWritten),
    errors: [...waits, ...found]
  },

  'key-list': {
    about: 'List unique keys and their holders.',
    response: list('KeyList', registry.keyClaim),
    errors: []
  },
  'key-show': {
    about: 'Show the holder of a unique key.',
    response: one('KeyClaim', registry.keyClaim),
    errors: found
  },
  'key-claim': {
    about: 'Claim a unique key. If it is taken, the error names the holder.',
    response: one('KeyClaimed', registry.keyWritten),
    errors: waits
  },
  'key-release': {
    about: 'Release a unique key.',
    response: one('KeyReleased', registry.keyWritten),
    errors: waits
  }
} as const satisfies Readonly<Record<string, RouteContract>>
