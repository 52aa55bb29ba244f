/**
 * `@hivemind/api/internal`: what the agent, the command line and the console share. It may change in any release.
 * Like the client, it does not load zod.
 */

export * from './address.ts'
export * from './client/ndjson-reader.ts'
export * from './client/pinned-certificate.ts'
export * from './credentials/access-token.ts'
export * from './credentials/join-token.ts'
export * from './credentials/login-link.ts'
export * from './credentials/recovery-key.ts'
export * from './errors.ts'
export * from './event.ts'
export * from './limits.ts'
export * from './log-objects.ts'
export * from './paths.ts'
export * from './permissions.ts'
export * from './tunnel-support.ts'
export type { Checked } from './types.ts'
