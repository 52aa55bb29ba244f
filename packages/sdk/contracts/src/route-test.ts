/** The test request of a route, such as `GET /healthz 204`: method, path, and the status that is expected. Pure. */

export interface TestRequest {
  readonly method: string
  readonly path: string
  readonly status: number
}

/** A test must not change anything: it is repeated, and sent by each node. */
const FORM = /^(GET|HEAD) (\/[!-"$-~]{0,511})(?: ([1-5][0-9]{2}))?$/

/** @throws {SyntaxError} */
export function parseTestRequest (text: string): TestRequest {
  const [, method, path, status = '200'] = FORM.exec(text) ?? []
  if (method === undefined || path === undefined)
    throw new SyntaxError(`test "${text.slice(0, 80)}": expected GET or HEAD, a path, and a status if it is not 200, such as GET /healthz 204`)
  return { method, path, status: Number(status) }
}
