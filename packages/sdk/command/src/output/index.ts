/** What a command prints: replies, tables, progress, and the content of files. */
export * from '../terminal/modes.ts'
export * from '../terminal/output.ts'
export * from '../terminal/progress.ts'
export * from '../terminal/style.ts'
export * from '../terminal/table.ts'
export * from '../terminal/units.ts'
export * from './reply.ts'
export * from './standard-output.ts'
