/**
 * Custom directives of a route. They are split into words by the rules of nginx and quoted again, so that their text
 * cannot end the directive or the block that it is in. Pure.
 */
import type { RouteDefinition } from '@hivemind/contracts'

/** Directives that concern only the requests of the route, and neither run code nor choose files of the node. */
export const ALLOWED_DIRECTIVES: ReadonlySet<string> = new Set([
  'add_header',
  'add_trailer',
  'allow',
  'charset',
  'client_body_buffer_size',
  'client_body_timeout',
  'client_max_body_size',
  'default_type',
  'deny',
  'error_page',
  'etag',
  'expires',
  'gzip',
  'gzip_comp_level',
  'gzip_min_length',
  'gzip_proxied',
  'gzip_types',
  'gzip_vary',
  'if_modified_since',
  'index',
  'keepalive_timeout',
  'limit_rate',
  'limit_rate_after',
  'proxy_buffer_size',
  'proxy_buffering',
  'proxy_buffers',
  'proxy_busy_buffers_size',
  'proxy_connect_timeout',
  'proxy_cookie_domain',
  'proxy_cookie_flags',
  'proxy_cookie_path',
  'proxy_hide_header',
  'proxy_http_version',
  'proxy_ignore_client_abort',
  'proxy_intercept_errors',
  'proxy_max_temp_file_size',
  'proxy_method',
  'proxy_next_upstream',
  'proxy_next_upstream_timeout',
  'proxy_next_upstream_tries',
  'proxy_pass_header',
  'proxy_pass_request_body',
  'proxy_pass_request_headers',
  'proxy_read_timeout',
  'proxy_redirect',
  'proxy_request_buffering',
  'proxy_send_timeout',
  'proxy_set_header',
  'proxy_ssl_name',
  'proxy_ssl_verify',
  'return',
  'rewrite',
  'satisfy',
  'send_timeout',
  'sub_filter',
  'sub_filter_once',
  'sub_filter_types'
])

const LENGTH_MAX = 1_024

/**
 * A named group of a regular expression defines a variable, for all routes. The balancer reads headers from variables
 * with these names, and keeps its decisions in them. nginx itself protects those with a fixed name.
 */
const RESERVED_GROUP = /\(\?P?[<']((?:hive|http|sent_http|upstream_http|upstream_trailer)_\w*)/i

/** The name of a directive, and its arguments without quotes. */
export type Directive = readonly [name: string, ...values: string[]]

/** A line of a location: a directive, or literal text such as a block of Lua. */
export type Line = Directive | string

type Buffering = Pick<RouteDefinition, 'streaming' | 'protocol'> & { readonly directives: readonly Directive[] }

/** Whether nginx is certain to read the whole body of a request before it chooses an instance. */
export const buffersBodies = ({ streaming, protocol, directives }: Buffering): boolean =>
  !streaming && protocol !== 'grpc' && !directives.some(([name]) => name === 'proxy_request_buffering')

/** nginx checks these sizes against each other. */
export const isBufferSize = ([name, size]: Directive): boolean =>
  /^proxy_(buffer_size|buffers|busy_buffers_size|max_temp_file_size)$/.test(name) && size !== '0'

/**
 * Parse a directive as it is written in a configuration of nginx, with or without the semicolon.
 *
 * @throws {SyntaxError}
 */
export function parseDirective(text: string): Directive {
  const fail = (problem: string): never => {
    throw new SyntaxError(`directive "${text.slice(0, 80)}": ${problem}`)
  }
  if (text.length > LENGTH_MAX) fail(`it has more than ${LENGTH_MAX} characters`)
  if (/[\p{Cc}\p{Cs}]/u.test(text)) fail('it has control characters')
  const words = splitWords(text.trim().replace(/;$/, ''))
  if (/^\s*if\b/.test(text)) fail('"if" is not allowed; docs/reference/routes.md lists the allowed directives')
  if (typeof words === 'string') return fail(words)
  const [name = '', ...values] = words
  if (!ALLOWED_DIRECTIVES.has(name))
    fail(`"${name.slice(0, 40)}" is not allowed; docs/reference/routes.md lists the allowed directives`)
  const [, group] = RESERVED_GROUP.exec(values.join(' ')) ?? []
  if (group !== undefined) fail(`the group "${group}" would replace a variable of the balancer; choose another name`)
  return [name, ...values]
}

/** Matches a quoted word, or a bare word without special characters. A backslash escapes the next character. */
const WORD = / *(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|((?:[^ "'{};\\]|\\.)(?:[^ {};\\]|\\.)*))(?= |$)/y

/** @returns the words, or what is wrong */
function splitWords(text: string): readonly string[] | string {
  const words: string[] = []
  WORD.lastIndex = 0
  while (WORD.lastIndex < text.trimEnd().length) {
    const from = WORD.lastIndex
    const found = WORD.exec(text)
    if (found === null)
      return `unexpected ${text.slice(from).trim().slice(0, 20)}; quote text that contains special characters`
    // nginx drops a backslash before a quote or another one, and keeps it elsewhere, as in \. of a pattern.
    words.push((found[1] ?? found[2] ?? found[3] ?? '').replace(/\\(["'\\])/g, '$1'))
  }
  return words
}

/** Separate directives at semicolons that are not in quotes. */
export function splitDirectives(text: string): readonly string[] {
  const parts = text.match(/(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\\.|[^;])+/gs) ?? []
  return parts.map(part => part.trim()).filter(part => part !== '')
}

/** A directive as text for nginx. */
export const directiveText = ([name, ...values]: Directive): string => `${[name, ...values.map(quote)].join(' ')};`

/** Quote a word only if it needs that, so that the configuration stays readable. */
const quote = (word: string): string =>
  /^[A-Za-z0-9_./:=@%+*-]+$/.test(word) ? word : `"${word.replace(/["\\]/g, '\\$&')}"`
