/** Names that release 0.1.0 exported. Programs may still import them. */

export { NdjsonReader as LineReading } from './client/ndjson-reader.ts'
export { errorOf as refuse } from './errors.ts'
