/** Where the image of a service comes from: a registry, or a build. */
import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import { architectureName, goArchitecture } from '@hivemind/contracts'
import { isRemote } from '../loading/long-forms.ts'
import { isFile } from '../loading/sources.ts'
import type { BaseBuild, Build, Platform, Pull } from '../project.ts'
import { compileCaches } from './build-caches.ts'
import { type ProjectContext, shortLabelOf } from './definitions.ts'
import { variablesOf } from './private-part.ts'
import { present, type Value } from './value.ts'

/** The form of https://github.com/distribution/reference; the node that pulls checks the details. */
const REFERENCE = /^(?:[\w.:[\]-]+\/)?[a-z0-9][a-z0-9._/-]*(?<![./])(?::\w[\w.-]{0,127})?(?:@sha256:[0-9a-f]{64})?$/
const REFERENCE_MAX = 512
const SERVICE = 'service:'
/** The limit for the builds on which one build rests, directly or not. It also ends a cycle. */
const BASES_MAX = 16

export function compileImage(service: Value, project: ProjectContext): Build | Pull | undefined {
  const image = service.get('image')
  const build = service.get('build')
  const policy = service.get('pull_policy')
  const platform = service.get('platform')
  const reference = image.text() || undefined
  if (reference !== undefined && (reference.length > REFERENCE_MAX || !REFERENCE.test(reference)))
    image.reject(`"${reference.slice(0, 80)}" is not an image name, such as nginx:1.27 or example.org/team/app`)
  const always = policy.text() === 'always' && !build.isGiven
  if (policy.isGiven && !always)
    policy.ignore('not used: a service with a "build" is built, and only new tags are pulled')
  const allowed = present({ platforms: platformsOf(platform, build) })
  if (build.isGiven) return { ...buildOf(build, reference, project), ...allowed }
  if (reference !== undefined) return { kind: 'pull', reference, ...(always && { always }), ...allowed }
  project.sources.reject(service.place, 'expected an "image" or a "build"', service.key)
  return undefined
}

/** As under Docker, `platform` chooses one of `build.platforms`. @returns undefined if the file leaves it open */
function platformsOf(platform: Value, build: Value): readonly Platform[] | undefined {
  const chosen = platform.text()
  const listed = build.get('platforms').texts()
  const [texts, value] = chosen ? [[chosen], platform] : [listed, build.get('platforms')]
  if (texts.length === 0 || texts.includes('linux')) return undefined
  const platforms = texts.flatMap(text => parsePlatform(text) ?? [])
  const [first] = platforms
  if (first === undefined) return value.reject('expected a Linux platform, such as linux/amd64 or linux/arm64')
  const isListed = listed.length === 0 || listed.some(text => parsePlatform(text)?.architecture === first.architecture)
  return isListed ? platforms : value.reject(`expected one of build.platforms: ${listed.join(', ')}`)
}

/** @param text - `linux/ARCHITECTURE[/VARIANT]`, or only the architecture */
function parsePlatform(text: string): Platform | undefined {
  const [, long, short] = /^(?:linux\/([\w-]+)(?:\/[\w.]+)?|([\w-]+))$/.exec(text.toLowerCase()) ?? []
  const architecture = architectureName.safeParse(goArchitecture(long ?? short ?? '')).data
  return architecture === undefined ? undefined : { text, architecture }
}

function buildOf(build: Value, tag: string | undefined, project: ProjectContext, count = { bases: 0 }): Build {
  const given = build.get('context').text() ?? '.'
  const context = isRemote(given) ? given : resolve(project.directory, given)
  const name = build.get('dockerfile').text()
  const dockerfileText = build.get('dockerfile_inline').text()
  if (name !== undefined && dockerfileText !== undefined)
    build.get('dockerfile').reject('expected it or dockerfile_inline')
  const isFolder = !isRemote(given) && existsSync(context) && !isFile(context)
  if (!isFolder && !isRemote(given)) build.get('context').reject(`there is no folder ${project.sources.shown(context)}`)
  const dockerfile =
    isFolder && dockerfileText === undefined ? findDockerfile(build.get('dockerfile'), context, project) : name
  if (isFolder) build.uses(context)
  if (isFolder && dockerfile !== undefined) build.uses(dockerfile)
  const target = build.get('target').text() || undefined
  const secrets = build
    .get('secrets')
    .items()
    .flatMap(item => secretOf(item, project) ?? [])
  const values = secrets.flatMap(({ id, value }) => (value === undefined ? [] : [[id, value] as const]))
  const files = secrets.flatMap(({ id, path }) => (path === undefined ? [] : [`--secret=id=${id},src=${path}`]))
  return {
    kind: 'build',
    context,
    ...present({ dockerfile, dockerfileText, target, tag }),
    args: variablesOf(build.get('args')),
    options: [...optionsOf(build, project), ...files],
    ...(values.length > 0 && { secrets: Object.fromEntries(values) }),
    ...present({ caches: compileCaches(build, project), bases: basesOf(build, project, count) })
  }
}

function basesOf(build: Value, project: ProjectContext, count: { bases: number }): BaseBuild[] {
  const baseOf = (name: string, service: string, value: Value): BaseBuild | undefined => {
    const other = project.services.get(service)?.get('build')
    if (!other?.isGiven)
      return value.reject('expected a service with a "build"; for an image, write docker-image://IMAGE')
    if (build.get('pull').flag()) return value.reject('no registry has this image; move "pull: true" to its own build')
    if (++count.bases > BASES_MAX)
      return value.reject(`these builds form a cycle, or there are more than ${BASES_MAX} of them`)
    return { name, service: shortLabelOf(service), build: buildOf(other, undefined, project, count) }
  }
  return build
    .get('additional_contexts')
    .entries()
    .flatMap(([name, value]) => {
      const text = value.text() ?? ''
      return text.startsWith(SERVICE) ? (baseOf(name, text.slice(SERVICE.length), value) ?? []) : []
    })
}

function findDockerfile(value: Value, context: string, { sources }: ProjectContext): string | undefined {
  const name = value.text()
  const paths = (name ? [name] : ['Dockerfile', 'dockerfile', 'Containerfile']).map(one => resolve(context, one))
  return paths.find(isFile) ?? value.reject(`there is no file ${sources.shown(paths[0] ?? '')}`)
}

function optionsOf(build: Value, project: ProjectContext): readonly string[] {
  const option = (name: string, value: string | undefined): string[] =>
    value === undefined ? [] : [`--${name}=${value}`]
  const pairs = (key: string): string[] =>
    build.get(key).kind === 'list'
      ? build.get(key).texts()
      : build
          .get(key)
          .entries()
          .map(([name, value]) => `${name}=${value.text() ?? ''}`)
  const shmMiB = build.get('shm_size').mebibytes()
  return [
    ...(build.get('no_cache').flag() === true ? ['--no-cache'] : []),
    ...(build.get('pull').flag() === true ? ['--pull'] : []),
    ...option('network', build.get('network').text()),
    ...option('shm-size', shmMiB === undefined ? undefined : `${shmMiB}m`),
    ...pairs('labels').map(label => `--label=${label}`),
    ...pairs('extra_hosts').map(host => `--add-host=${host.replace('=', ':')}`),
    ...pairs('ssh').map(key => `--ssh=${key.replace(/=$/, '')}`),
    ...build
      .get('additional_contexts')
      .entries()
      .flatMap(([name, value]) => option('build-context', contextOf(name, value, project)))
  ]
}

function contextOf(name: string, value: Value, { directory }: ProjectContext): string | undefined {
  const text = value.text() ?? ''
  if (text.startsWith(SERVICE)) return undefined
  if (isRemote(text)) return `${name}=${text}`
  value.uses(resolve(directory, text))
  return `${name}=${resolve(directory, text)}`
}

interface BuildSecret {
  readonly id: string
  readonly value?: string
  readonly path?: string
}

function secretOf(item: Value, { secrets, directory, sources, lookup }: ProjectContext): BuildSecret | undefined {
  const isLong = item.kind === 'mapping'
  const name = (isLong ? item.get('source') : item).text() ?? ''
  const id = (isLong ? item.get('target').text() : undefined) ?? name
  const definition = secrets.use(name, item)
  const file = definition?.get('file').text()
  const variable = definition?.get('environment').text()
  if (id.includes(',')) return item.reject('expected a name without a comma')
  if (variable !== undefined) {
    const value = lookup(variable)
    if (value === undefined)
      return item.reject(`set ${variable.slice(0, 80)} in your shell or in .env: the build runs on this machine`)
    item.lacks(sources.variables.read(variable, value))
    return { id, value }
  }
  if (file === undefined) return definition?.reject('expected one of file, environment')
  const path = resolve(directory, file)
  item.uses(path)
  sources.privateFiles.add(path)
  return isFile(path) ? { id, path } : item.reject(`there is no file ${sources.shown(path)}`)
}
