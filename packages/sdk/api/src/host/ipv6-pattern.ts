/** Compiles the pattern behind Node's `isIPv6` early. It is kept only because programs may import its two subpaths. */
import { isIPv6 } from 'node:net'

export const compileIpv6Pattern = (): void => {
  isIPv6('')
}

/** The name of the function in `@hivemind/api/address-test`. */
export { compileIpv6Pattern as prepareAddressTest }
