/** Stands in for an outside service, such as a monitoring system. It keeps a file for each node in `registered`. */
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

/** It fails while its folder has a file `maintenance`. */
export function createRegistry(folder: string): Server {
  mkdirSync(join(folder, 'registered'), { recursive: true })
  return createServer(async (request, response) => {
    const [, id] = /^\/nodes\/(\w+)$/.exec(request.url ?? '') ?? []
    const name = await text(request).catch(() => '')
    if (existsSync(join(folder, 'maintenance'))) response.statusCode = 503
    else if (id === undefined) response.statusCode = 400
    else if (request.method === 'PUT') writeFileSync(join(folder, 'registered', id), `${name}\n`)
    else if (request.method === 'DELETE') rmSync(join(folder, 'registered', id), { force: true })
    response.end()
  })
}

if (import.meta.main) createRegistry('.').listen(8_500)
