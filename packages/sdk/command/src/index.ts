/**
 * What every command needs: its definition, options, context and errors, and the way to its agent.
 *
 * Both programs load this entry point at each start, so it must import nothing that is slow to load.
 */
export type { CallRecord } from './call-record.ts'
export * from './command.ts'
export * from './context.ts'
export * from './discovery/contexts.ts'
export * from './discovery/credentials.ts'
export * from './discovery/discovery.ts'
export * from './discovery/http-proxy.ts'
export * from './discovery/known-voters.ts'
export * from './discovery/private-file.ts'
export * from './errors.ts'
export * from './options.ts'
export * from './temporary-directory.ts'
