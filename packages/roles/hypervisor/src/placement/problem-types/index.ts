/** The types of problems that the role `placement` reports. Pure. */
import { problemFactory } from '@hivemind/role'
import { clusterProblemTypes } from './cluster.ts'
import { guestProblemTypes } from './guests.ts'
import { standbyProblemTypes } from './standbys.ts'

export const problemTypes = { ...guestProblemTypes, ...standbyProblemTypes, ...clusterProblemTypes }

export const problem = problemFactory(problemTypes)
