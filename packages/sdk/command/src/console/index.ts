/** Serves the web console on a loopback port, for `hivemind ui` and the lab. */
export * from './proxy.ts'
export * from './upstream.ts'
