/** The outcome of a call to the API. */

/** The code of the error of a call, or `ok`. */
export const codeOf = async (call: Promise<unknown>): Promise<string> =>
  await call.then(
    () => 'ok',
    (error: { readonly code?: string }) => error.code ?? String(error)
  )
