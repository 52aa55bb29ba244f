/** Lets this repository check the types of the examples without `npm install` in each. A copy does not need it. */

declare module '@hivemind/example-accounting' {
  const contract: typeof import('./accounting/contract/index.ts')
  export = contract
}

declare module '@hivemind/example-provisioning' {
  const contract: typeof import('./provisioning/contract/index.ts')
  export = contract
}

declare module '@hivemind/example-user-sync' {
  const contract: typeof import('./user-sync/contract/index.ts')
  export = contract
}
