/** Compiles the pattern behind Node's `isIPv6` early. Nothing here needs it any more; programs may still import it. */
import { isIPv6 } from 'node:net'

export const compileIpv6Pattern = (): void => { isIPv6('') }

/** The name of the function in `@hivemind/api/address-test`. */
export { compileIpv6Pattern as prepareAddressTest }
