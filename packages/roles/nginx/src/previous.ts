/** What the role does only for balancers of the previous release. */

/** The version of routes that each balancer publishes. Release 0.1.8 takes a balancer without it for an old one. */
export const ROUTE_FORMAT = 3
