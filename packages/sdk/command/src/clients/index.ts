/** The interface between the command line and the clients of shipped roles. It is loaded at each start. */
export type * from './extensions.ts'
export * from './role-client.ts'
