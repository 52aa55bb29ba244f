/**
 * Makes a new type of events refuse the fields that its schema does not name, so that a producer that passes on a whole
 * form cannot store a password in the log.
 *
 * A schema may only get wider. So an object is closed when its type is first declared, and never later. The SDK marks
 * the objects that must stay open. Release 0.1.8 stores `additionalProperties` and ignores it, so no upgrade has to be
 * finished first. Pure.
 */
import { type Control, type RoleSpec, type Schema, wasDeclared } from '@hivemind/control'

/** @param closesNew - whether an object that the schema in force lacks is closed */
function closed(schema: Schema, inForce: Schema | undefined, closesNew: boolean): Schema {
  const { additionalProperties: isLoose, items, properties, ...rest } = schema
  if (items !== undefined) return { ...rest, items: closed(items, inForce?.items, closesNew) }
  if (properties === undefined) return rest
  const mayClose = inForce === undefined ? closesNew : inForce.additionalProperties === false
  const before = new Map(Object.entries(inForce?.properties ?? {}))
  const fields = Object.entries(properties).map(([name, field]) => [name, closed(field, before.get(name), mayClose)])
  const isClosed = mayClose && isLoose !== true
  return { ...rest, properties: Object.fromEntries(fields), ...(isClosed && { additionalProperties: false }) }
}

/** The version of a team's role with the schemas that the log gets. */
export function withClosedEvents<Version extends Pick<RoleSpec, 'events'>>(
  { eventTypes }: Pick<Control, 'eventTypes'>,
  version: Version
): Version {
  if (version.events === undefined) return version
  const declares = version.events.declares.map(spec => {
    const type = eventTypes.get(spec.type)
    const specAfter = (inForce: Schema | undefined): typeof spec => ({
      ...spec,
      schema: { ...closed(spec.schema as unknown as Schema, inForce, true) }
    })
    // The log recognises a rollback by the exact schema, also when a later version has opened an object.
    const first = specAfter(undefined)
    return wasDeclared(type, first) ? first : specAfter(type?.schema)
  })
  return { ...version, events: { ...version.events, declares } }
}
