/** The types of problems that the role `hypervisor` reports. Pure. */
import { problemFactory } from '@hivemind/role'
import { guestProblemTypes } from './guests.ts'
import { networkProblemTypes } from './networks.ts'
import { nodeProblemTypes } from './node.ts'

export const problemTypes = { ...guestProblemTypes, ...nodeProblemTypes, ...networkProblemTypes }

export const problem = problemFactory(problemTypes)
