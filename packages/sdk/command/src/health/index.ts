/** How commands show the health of a cluster: its status, problems, checks and explanations. */
export * from './checks.ts'
export * from './explanations.ts'
export * from './problems.ts'
export * from './role-errors.ts'
export * from './shadow-report.ts'
export * from './status.ts'
