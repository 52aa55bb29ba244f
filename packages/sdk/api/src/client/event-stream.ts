/** Reads NDJSON and server-sent events from a response. Source: HTML Standard 9.2.6. */
import { API_LIMITS } from '../limits.ts'
import { malformed } from './response-errors.ts'

/** The lines of a stream, without an unfinished last line. */
export async function* readLines(stream: AsyncIterable<Buffer>): AsyncGenerator<string, void, void> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of stream) {
    const parts = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = parts.pop() ?? ''
    if (rest.length > API_LIMITS.rowBytesMax) {
      throw malformed(`a line is longer than ${API_LIMITS.rowBytesMax} characters`)
    }
    for (const part of parts) yield part.endsWith('\r') ? part.slice(0, -1) : part
  }
}

export interface ServerEvent {
  readonly event: string
  readonly id: string
  readonly data: string
}

/** The events of a stream, without comments or an unfinished last event. */
export async function* serverEvents(stream: AsyncIterable<Buffer>): AsyncGenerator<ServerEvent, void, void> {
  let fields: Record<string, string> = {}
  for await (const line of readLines(stream)) {
    if (line === '') {
      if (fields['data'] !== undefined) {
        yield { event: fields['event'] ?? 'message', id: fields['id'] ?? '', data: fields['data'] }
      }
      fields = {}
      continue
    }
    const colon = line.indexOf(':')
    if (colon === 0) continue
    const name = colon < 0 ? line : line.slice(0, colon)
    const value = colon < 0 ? '' : line.slice(colon + 1).replace(/^ /, '')
    fields[name] = name === 'data' && fields['data'] !== undefined ? `${fields['data']}\n${value}` : value
  }
}
