/** The location of a route for gRPC, for which nginx has a module of its own with directives of the same kind. Pure. */
import type { Directive, Line } from '../routes/directive.ts'
import { REQUEST_HEADERS } from './forwarding.ts'

/** Directives `proxy_*` that also exist as `grpc_*`. The others have no effect there. */
const SHARED = /^proxy_(set_header|(hide|pass)_header|(connect|read|send)_timeout|next_upstream|ssl_|buffer_size$)/

/** HTTP/2 forbids them. */
const isConnectionHeader = ([name, header = '']: Directive): boolean =>
  name === 'proxy_set_header' && /^(connection|upgrade)$/i.test(header)

/** @param lines - of the same location for HTTP */
export function forGrpc (lines: readonly Line[]): readonly Line[] {
  const hasHeaders = lines.some(line => typeof line !== 'string' && line[0] === 'proxy_set_header')
  return [...hasHeaders ? [] : REQUEST_HEADERS, ...lines].flatMap((line): Line[] => {
    if (typeof line === 'string') return [line]
    const [name, ...values] = line
    if (name === 'proxy_pass') return [['grpc_pass', ...values.map(url => url.replace(/^http/, 'grpc'))]]
    if (isConnectionHeader(line)) return []
    return [SHARED.test(name) ? [name.replace('proxy', 'grpc'), ...values] : line]
  })
}
