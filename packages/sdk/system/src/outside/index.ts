/** Calls to servers outside the cluster. Calls between nodes do not come through here, and so never meet a proxy. */
export { namingProxy, proxyFor, proxyVariables } from './proxy.ts'
export { agentFor, fetchOutside, type OutsideRequest, openTunnel, requestOutside } from './request.ts'
export { retryAfterMs } from './retry-after.ts'
