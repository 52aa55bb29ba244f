/** How the names of Compose become those of the cluster. Pure. */

/** Make a DNS label of a name. Compose also allows capitals, dots and underscores. */
export const labelOf = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[._]/g, '-')
    .replace(/^-+|(?<!-)-+$/g, '')

/** The name of a project as Docker Compose normalizes it. */
export const dockerNameOf = (name: string): string =>
  name
    .toLowerCase()
    .replace(/[^a-z0-9_-]/g, '')
    .replace(/^[_-]+/, '')
