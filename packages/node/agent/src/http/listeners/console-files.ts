/**
 * Serves the static files of the web console below `/ui/`. They contain nothing about the cluster, so they need no
 * token. A request only chooses among the files that were read before; its path never reaches the disk.
 */
import { hash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { extname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Log } from '../../os/logging.ts'

const PREFIX = '/ui/'
const INDEX = 'index.html'

const MEDIA: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.png': 'image/png'
}

/** The Content Security Policy: only our own scripts, requests only to this agent, no HTML from strings, no framing. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self' data:",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
  "trusted-types 'none'"
].join('; ')

const HEADERS = {
  'content-security-policy': POLICY,
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-cache',
  vary: 'accept-encoding'
} as const

interface StaticFile {
  readonly media: string
  readonly etag: string
  readonly plain: Buffer
  readonly gzip: Buffer
}

export interface ConsoleOptions {
  /** False where callers without a token get one answer for each connection. */
  readonly keepsConnection: boolean
  readonly log: Pick<Log, 'error'>
}

/** Read with the first request, since most agents never get one. */
let files: ReadonlyMap<string, StaticFile> | null = null

/**
 * Serve a file of the console.
 *
 * @returns false if the request is not for the console, so that the caller must answer it
 */
export function serveConsole(request: IncomingMessage, response: ServerResponse, options: ConsoleOptions): boolean {
  const { method, url = '' } = request
  if ((method !== 'GET' && method !== 'HEAD') || url.startsWith('/v1/')) return false
  const [path = ''] = url.split('?', 1)
  const isRoot = path === '/' || `${path}/` === PREFIX
  if (!isRoot && !path.startsWith(PREFIX)) return false
  if (!options.keepsConnection) response.setHeader('connection', 'close')
  // Browsers keep what follows the #, so a login link leads to the console. The address is relative, because a
  // proxy may serve it below a path.
  if (isRoot) response.writeHead(302, { location: `.${PREFIX}`, 'content-length': 0 }).end()
  else sendFile(path.slice(PREFIX.length) || INDEX, request, response, options)
  return true
}

function sendFile(name: string, { headers }: IncomingMessage, response: ServerResponse, { log }: ConsoleOptions): void {
  try {
    files ??= readFiles()
  } catch (error) {
    log.error({ error: String(error) }, "cannot read the console's files; reinstall hivemind")
    return sendText(response, 500, "The agent cannot read the console's files. See its log for the reason.")
  }
  const file = files.get(name)
  if (file === undefined) return sendText(response, 404, 'The console has no such file.')
  const { media, etag } = file
  if (headers['if-none-match'] === etag) return void response.writeHead(304, { ...HEADERS, etag }).end()
  const isCompressed = /\bgzip\b/.test(String(headers['accept-encoding']))
  const body = isCompressed ? file.gzip : file.plain
  const encoding = isCompressed ? { 'content-encoding': 'gzip' } : {}
  response.writeHead(200, { ...HEADERS, ...encoding, etag, 'content-type': media, 'content-length': body.length })
  response.end(body)
}

function sendText(response: ServerResponse, status: number, text: string): void {
  response.writeHead(status, { ...HEADERS, 'content-type': 'text/plain; charset=utf-8' }).end(`${text}\n`)
}

function readFiles(): ReadonlyMap<string, StaticFile> {
  const { gzipSync } = process.getBuiltinModule('node:zlib')
  const folder = fileURLToPath(new URL('bundle', import.meta.resolve('@hivemind/ui/package.json')))
  return new Map(
    readdirSync(folder).flatMap(name => {
      const media = MEDIA[extname(name)]
      if (media === undefined) return []
      const plain = readFileSync(join(folder, name))
      return [[name, { media, etag: `W/"${hash('sha256', plain, 'base64url')}"`, plain, gzip: gzipSync(plain) }]]
    })
  )
}
