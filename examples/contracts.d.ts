/** Lets this repository check the types of the examples without `npm install` in each. A copy does not need it. */

declare module '@hivemind/example-metering' {
  const contract: typeof import('./metering/contract/index.ts')
  export = contract
}

declare module '@hivemind/example-provisioning' {
  const contract: typeof import('./provisioning/contract/index.ts')
  export = contract
}
