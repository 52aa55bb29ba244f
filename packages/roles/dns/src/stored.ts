/** What the role needs while the log has its manifest of an earlier release, which is until `upgrade finish`. */

/** A capability. With the manifest of 0.1.4 the role is sent no guests, and so must believe what nodes report. */
export const LOGGED_GUESTS = 'dns.logged-guests/1'
