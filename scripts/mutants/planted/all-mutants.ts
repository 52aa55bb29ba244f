/**
 * All planted bugs, in the order of scripts/mutants/results.md.
 *
 * Pure.
 */

import type { Mutant } from '../mutant.ts'
import { AGENT } from './agent.ts'
import { API } from './api.ts'
import { CONTROL } from './control.ts'
import { FAILURE_PATHS } from './failure-paths.ts'
import { FEED } from './feed.ts'
import { KERNEL } from './kernel.ts'
import { RAFT_LEADING } from './raft-leading.ts'
import { RAFT_LOGS } from './raft-logs.ts'
import { ROLE_IO } from './role-io.ts'
import { ROLES } from './roles.ts'
import { SWIM } from './swim.ts'
import { TASKS } from './tasks.ts'
import { TRUST } from './trust.ts'
import { WAL } from './wal.ts'

export const MUTANTS: readonly Mutant[] = [
  ...RAFT_LOGS,
  ...RAFT_LEADING,
  ...KERNEL,
  ...TRUST,
  ...CONTROL,
  ...TASKS,
  ...WAL,
  ...AGENT,
  ...API,
  ...SWIM,
  ...FEED,
  ...ROLES,
  ...ROLE_IO,
  ...FAILURE_PATHS
]
