/** The types of problems that agents find themselves, and the function that raises them. Pure. */
import { type ProblemFactory, problemFactory } from '@hivemind/base'
import type { Finding } from '../finding.ts'
import { NODE_TYPES } from './node.ts'

export const problemTypes = { ...NODE_TYPES }

const problem = problemFactory(problemTypes)

export const finding: ProblemFactory<typeof problemTypes, Finding> = (...args) => ({ role: '', ...problem(...args) })
