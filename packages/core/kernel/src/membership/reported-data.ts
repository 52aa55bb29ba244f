/**
 * The data that a node has beside the log, such as kept disks. A role reports it as the field `data` of what it
 * observes of its own node, and observations travel as host facts. Pure.
 */

export const OBSERVATION_PREFIX = 'seen/'

/** Keys of facts have no capitals, and ids of resources have no colon. */
export const observationKey = (role: string, resource: string): string =>
  `${OBSERVATION_PREFIX}${role}/${resource.replace(/[A-Z]/g, letter => `:${letter.toLowerCase()}`)}`

/** @returns its names, as `KIND/NAME` */
export const reportedData = (node: string, facts: ReadonlyMap<string, Uint8Array>): readonly string[] =>
  [...facts].flatMap(([key, bytes]) => (key === observationKey(key.split('/')[1] ?? '', node) ? namesIn(bytes) : []))

function namesIn(bytes: Uint8Array): readonly string[] {
  try {
    const { value } = JSON.parse(new TextDecoder().decode(bytes)) as { readonly value?: { readonly data?: unknown } }
    return Array.isArray(value?.data) ? value.data.filter(name => typeof name === 'string') : []
  } catch {
    return []
  } // Another release may use another form.
}
