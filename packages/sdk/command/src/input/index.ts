/** What a command reads from its user: files, JSON, tags, confirmations and secrets. */
export * from './confirm.ts'
export * from './consent.ts'
export * from './questions.ts'
export * from './resource-options.ts'
export * from './secrets.ts'
export * from './text.ts'
