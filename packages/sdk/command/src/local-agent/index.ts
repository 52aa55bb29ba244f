/** An agent on this machine, reached without its API: through its data directory and its process. */
export * from './data-directory.ts'
export * from './offline.ts'
export * from './stop.ts'
