/** The API contract as an OpenAPI document, built when it is first requested. */
import { openapi } from '@hivemind/api/openapi'
import type { Handler } from '../service.ts'

const documents = new Map<string, { openapi: string }>()

export const showDocument: Handler<'openapi'> = ({ node }) => {
  const { version } = node.agentStatus()
  const document = documents.get(version) ?? openapi(version) as { openapi: string }
  documents.set(version, document)
  return document
}
