/**
 * A program that reads a whole store: `reader.js DIRECTORY`. crash-on-open.ts runs it to see whether it crashes.
 */
import { Level } from 'level'

const store = new Level<string, Uint8Array>(process.argv[2] ?? '', { createIfMissing: false, valueEncoding: 'view' })
for await (const _ of store.iterator());
await store.close()
