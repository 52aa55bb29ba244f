/** Names of images as Docker reads them. Pure. See https://github.com/distribution/reference */

export interface Reference {
  /** Host, perhaps with a port; `docker.io` for Docker Hub. */
  readonly registry: string
  readonly repository: string
  /** Empty if there is only a digest. */
  readonly tag: string
  /** `sha256:…`, which counts more than the tag; or empty. */
  readonly digest: string
}

export const DOCKER_HUB = 'docker.io'

const LABEL = '[a-zA-Z0-9](?:[a-zA-Z0-9-]*[a-zA-Z0-9])?'
export const REGISTRY = new RegExp(`^(?:${LABEL}(?:\\.${LABEL})*|\\[[0-9a-fA-F:]+\\])(?::\\d{1,5})?$`)
const COMPONENT = /^[a-z0-9]+(?:(?:[._]|__|-+)[a-z0-9]+)*$/
const NAME_MAX = 255

/** Docker Hub has several names. */
export const registryName = (host: string): string =>
  host.toLowerCase().replace(/^(index|registry-1)\.docker\.io$/, DOCKER_HUB)

/** @throws when the text is no valid reference */
export function parseReference(text: string): Reference {
  const fail = (expected: string): never => {
    throw new Error(
      `"${text}" is not an image reference such as nginx:1.27 or example.org:5000/team/app: expected ${expected}`
    )
  }
  const [, name = '', tag, digest] = /^([^@]*?)(?::([^:/@\]]*))?(?:@(.*))?$/s.exec(text) ?? []
  if (name.length > NAME_MAX) fail(`a name of at most ${NAME_MAX} characters`)
  if (tag !== undefined && !/^\w[\w.-]{0,127}$/.test(tag)) fail('a tag of letters, digits, dots and dashes')
  if (digest !== undefined && !/^sha256:[0-9a-f]{64}$/.test(digest)) fail('sha256: and 64 hexadecimal digits after @')
  const [first = '', ...rest] = name.split('/')
  const hasHost = rest.length > 0 && (/[.:]/.test(first) || first === 'localhost')
  if (hasHost && !(REGISTRY.test(first) && URL.canParse(`https://${first}`))) fail('a host, without https://')
  const [registry, path] = hasHost ? [registryName(first), rest] : [DOCKER_HUB, [first, ...rest]]
  if (!path.every(one => COMPONENT.test(one))) fail('a name of lower-case letters and digits, separated by . _ - or /')
  return {
    registry,
    repository: (registry === DOCKER_HUB && path.length === 1 ? ['library', ...path] : path).join('/'),
    tag: tag ?? (digest === undefined ? 'latest' : ''),
    digest: digest ?? ''
  }
}

export const formatReference = ({ registry, repository, tag, digest }: Reference): string =>
  `${registry}/${repository}${tag && `:${tag}`}${digest && `@${digest}`}`

/** A name for the image in the cluster: `nginx` for `nginx:latest`, and `app-1.2` for `example.org/team/app:1.2`. */
export function defaultName({ repository, tag, digest }: Reference): string {
  const version = tag === '' ? digest.slice('sha256:'.length).slice(0, 12) : tag
  const name = repository.replace(/^.*\//, '')
  return version === 'latest' ? name : `${name}-${version}`
}
