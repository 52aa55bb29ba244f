/** Lets this repository check the types of these roles without `npm install`. */

declare module '@hivemind/example-directory' {
  const contract: typeof import('./contract/index.ts')
  export = contract
}
