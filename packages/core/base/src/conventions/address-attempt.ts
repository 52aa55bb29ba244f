/**
 * How long a connection waits for one address of a host before it tries the next. Unlike RFC 8305, Node then gives the
 * first attempt up, so its default of 250 ms never reaches a server on another continent. This also covers a lost SYN.
 */
export const ADDRESS_ATTEMPT_MS = 2_500
