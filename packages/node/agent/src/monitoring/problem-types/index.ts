/** The types of problems that agents find themselves, and the function that raises them. Pure. */
import { SHARED_TYPES } from '@hivemind/api/health'
import { type ProblemFactory, problemFactory } from '@hivemind/base'
import type { Finding } from '../finding.ts'
import { CLUSTER_TYPES } from './cluster.ts'
import { CONSUMER_TYPES } from './consumers.ts'
import { HOST_TYPES } from './host.ts'
import { NODE_TYPES } from './node.ts'
import { PHASE_TYPES } from './phases.ts'
import { RETENTION_TYPES } from './retention.ts'
import { ROLE_TYPES } from './roles.ts'
import { TASK_TYPES } from './tasks.ts'

export const problemTypes = {
  ...SHARED_TYPES,
  ...CLUSTER_TYPES,
  ...HOST_TYPES,
  ...NODE_TYPES,
  ...PHASE_TYPES,
  ...ROLE_TYPES,
  ...CONSUMER_TYPES,
  ...RETENTION_TYPES,
  ...TASK_TYPES
}

const problem = problemFactory(problemTypes)

export const finding: ProblemFactory<typeof problemTypes, Finding> = (...args) => ({ role: '', ...problem(...args) })
