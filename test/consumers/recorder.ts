/** A role that records the events of one consumer in an SQLite store, for tests to read. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { type Fleet, until } from '../support/fleet.ts'

interface RecorderParts {
  /** Code, like the other parts. */
  readonly events: string
  readonly handler?: string
  readonly definition?: string
}

export class Recorder {
  readonly source: string
  readonly file: string

  constructor({ directory }: Fleet, name: string, { events, handler = '', definition = '' }: RecorderParts) {
    this.source = join(directory, `${name}.ts`)
    this.file = join(directory, `${name}.db`)
    writeFileSync(
      this.source,
      `
import { DatabaseSync } from 'node:sqlite'
import * as sdk from '@hivemind/role'
import { z } from 'zod'
const USED = sdk.defineEvent('used', { name: z.string() })
const BILLED = sdk.defineEvent('billed', { name: z.string() }, { needs: 'role' })
const WANTED = sdk.defineEvent('wanted', { name: z.string() }, { needs: 'admin' })
const NODES = [sdk.NODE_JOINED, sdk.NODE_FAILED, sdk.NODE_RETURNED, sdk.NODE_LEFT]
export const role = sdk.defineRole({
  name: '${name}', version: '1.0.0', holders: 'one',
  consumes: {
    all: sdk.inSqlite(() => new DatabaseSync(${JSON.stringify(this.file)}), ${events}, (event, db, context) => {
      db.prepare('INSERT INTO seen VALUES (?)').run(event.type + ' ' + event.payload.name)
      ${handler}
    }, { from: 'oldest', setup: 'CREATE TABLE IF NOT EXISTS seen (line TEXT)' })
  },
  ${definition}
})`
    )
  }

  /** The type and name of each recorded event, as soon as they end with that text. */
  async through(last: string): Promise<string> {
    return await until(`${last} in ${this.file}`, () => {
      using db = new DatabaseSync(this.file, { readOnly: true })
      const text = db
        .prepare('SELECT line FROM seen')
        .all()
        .map(({ line }) => line)
        .join(', ')
      return text.endsWith(last) && text
    })
  }
}

export const problemOf = (fleet: Fleet, node: string, type: string, role: string) =>
  until(`${type} of ${role}`, async () => {
    const { items } = await fleet.agent(node).client.call('problem-list')
    return items.find(one => one.type === type && one.object.startsWith(`role/${role}/`))
  })
