/** `context.refresh`: makes sure that the view is not out of date. */

/** Name of the request to the agent. */
export const REFRESH_REQUEST = 'refresh'
export type Refresh = () => Promise<void>

export const makeRefresh =
  (request: (name: string, input: unknown) => Promise<unknown>, signal: AbortSignal): Refresh =>
  async () => {
    signal.throwIfAborted()
    await request(REFRESH_REQUEST, {})
    signal.throwIfAborted()
  }
