/** What a service mounts: volumes, files of the project, paths of its node, and memory. */
import { readdirSync, realpathSync, statSync } from 'node:fs'
import { isAbsolute, posix, relative, resolve } from 'node:path'
import {
  type ContainerSpec,
  containerSpec,
  labelOf,
  parseStandby,
  type RuntimeOptions,
  type ServiceDraft,
  type ServiceRights,
  STANDBY_EXPECTED,
  serviceDraft,
  serviceRights,
  TMPFS_OPTION,
  volumeNameAt
} from '@hivemind/contracts'
import type { PackedPath } from '../project.ts'
import { parseMiB } from '../syntax/short-forms.ts'
import { scheduleIn } from './backups.ts'
import { externalNameOf, isExternal, type ProjectContext, sha256 } from './definitions.ts'
import { OWN_NAME } from './other-keys.ts'
import type { SecretFiles } from './private-part.ts'
import { present, type Value } from './value.ts'

export interface Mounts {
  readonly volumes: ServiceDraft['volumes']
  readonly files: ServiceDraft['files']
  readonly pack: PackedPath[]
  readonly hostPaths: NonNullable<ServiceRights['hostPaths']>
  readonly tmpfs: Map<string, NonNullable<ContainerSpec['tmpfs']>[number]>
  readonly tmpfsOptions: Map<string, readonly string[]>
  readonly mountOptions: Map<string, MountOptions>
}

type MountOptions = NonNullable<RuntimeOptions['mountOptions']>[string]

interface Target {
  readonly item: Value
  readonly path: string
  readonly readOnly: boolean
}

const DOCKER_FILES = /\/(docker|podman|containerd)\.sock$|^\/var\/lib\/docker(\/|$)/
/** These proxies ask Docker for the containers to which they pass requests. */
const DOCKER_PROXIES = /traefik|nginx-proxy|docker-gen|caddy-docker-proxy/
/** A missing path with such an ending was meant to be a file, so it does not become a volume. */
const FILE_ENDING =
  /\.(conf|cnf|cfg|ini|ya?ml|json|toml|xml|properties|env|txt|sql|sh|js|py|php|pem|crt|key|db|sqlite)$/
const DATABASE_FOLDER =
  /^\/var\/lib\/(postgresql|mysql|mongodb|redis|rabbitmq|clickhouse|influxdb2?)(\/|$)|^\/data\/db$/
/** These files only keep a folder in Git, which counts as empty in spite of them. */
const PLACEHOLDERS = ['.gitkeep', '.keep', '.gitignore', '.placeholder', '.DS_Store']

const VOLUME = serviceDraft.shape.volumes.unwrap().element

const volumeNameOf = (prefix: string, path: string): string => volumeNameAt(prefix, path, sha256)

function examine(path: string): 'missing' | 'empty' | 'folder' | 'file' | Error {
  try {
    const stats = statSync(path, { throwIfNoEntry: false })
    if (stats === undefined) return 'missing'
    if (stats.isDirectory()) return readdirSync(path).every(name => PLACEHOLDERS.includes(name)) ? 'empty' : 'folder'
    return stats.isFile() ? 'file' : new Error('it is neither a file nor a folder')
  } catch (error) {
    return error as Error
  }
}

/** There is one instance for a whole project, because its services can share folders. */
export class MountCompiler {
  /** By the key of a volume, the other volume of the application that its `name` means. */
  readonly aliases = new Map<string, string>()
  readonly #project: ProjectContext
  /** Paths that some service mounts for writing. */
  readonly #written = new Set<string>()

  constructor(services: readonly Value[], project: ProjectContext) {
    this.#project = project
    for (const { item, readOnly } of services.flatMap(service => targetsOf(service.get('volumes')))) {
      if (item.get('type').text() === 'bind' && !readOnly)
        this.#written.add(resolve(project.directory, item.get('source').text() ?? ''))
    }
  }

  compile(name: string, service: Value, configs: SecretFiles['plainFiles']): Mounts {
    const mounts: Mounts = {
      volumes: [],
      files: [],
      pack: [],
      hostPaths: [],
      tmpfs: new Map(),
      tmpfsOptions: new Map(),
      mountOptions: new Map()
    }
    const image = service.get('image').text() ?? ''
    for (const target of targetsOf(service.get('volumes'))) {
      const { item } = target
      const [type, source = ''] = [item.get('type').text(), item.get('source').text()]
      const sizeMiB = item.get('tmpfs').get('size').mebibytes()
      const mayCreate = item.get('bind').get('create_host_path').flag() ?? true
      // Reading the mapping makes `other-keys.ts` remark on each of its keys, instead of refusing it as a whole.
      item.get('volume')
      if (type === 'tmpfs') addTmpfs(mounts, target, sizeMiB, longTmpfsOptions(target))
      else if (type === 'volume' && source === '' && isScratch(target) && !service.get('read_only').flag()) {
        // These files stay on the replica's own disk, so that the service can move, and need not stop for an update.
      } else if (type === 'volume') this.#addVolume(mounts, target, source, name, image)
      else if (type === 'bind' && source !== '') this.#addBind(mounts, target, source, mayCreate, image)
      else item.reject('expected the type volume, tmpfs, or bind with a source')
      if (type !== 'tmpfs') addOptions(mounts, target)
    }
    for (const item of service.get('tmpfs').items()) addShortTmpfs(mounts, item)
    for (const { file, path } of configs) {
      const from = resolve(this.#project.directory, file.text() ?? '')
      if (examine(from) === 'file') addPacked(mounts, { item: file, path, readOnly: true }, from)
      else file.reject(`there is no file ${this.#project.sources.shown(from)}`)
    }
    return mounts
  }

  #addVolume(mounts: Mounts, target: Target, source: string, service: string, image: string): void {
    if (source === '') {
      const name = volumeNameOf(service, target.path)
      target.item.note(`this is the volume ${name}, so the replicas stay on one node and are stopped during updates`)
      addVolume(mounts, target, name)
      return
    }
    const definition = this.#project.volumes.use(source, target.item)
    if (definition === undefined) return
    if (isExternal(definition)) {
      addExternalVolume(mounts, target, source, definition)
      return
    }
    const driver = definition.get('driver')
    if ((driver.text() ?? 'local') !== 'local') driver.reject('a volume is a disk on a node; expected local')
    const options = definition.get('driver_opts')
    if (options.entries().length > 0) {
      const device = boundPathOf(options)
      if (device !== undefined) addHostPath(mounts, target, resolve(this.#project.directory, device), image)
      return
    }
    const extension = definition.get('x-hivemind')
    const concurrent = (extension.get('concurrent').flag() && !target.readOnly) || undefined
    addVolume(mounts, target, source, { ...volumeSettingsOf(extension), concurrent })
    this.#readName(source, definition.get('name'))
  }

  /** Compose calls a volume `PROJECT_KEY`. Such a `name` is its way to keep the data when the key changes. */
  #readName(key: string, name: Value): void {
    if (!name.isGiven) return
    const [text, project = ''] = [name.text() ?? '', this.#project.lookup('COMPOSE_PROJECT_NAME')]
    const prefix = [`${project}_`, `${labelOf(project)}_`].find(one => text.startsWith(one))
    const { data: other } = VOLUME.shape.name.safeParse(prefix && text.slice(prefix.length))
    if (other === undefined) name.ignore(OWN_NAME)
    else if (other !== key) this.aliases.set(key, other)
  }

  #addBind(mounts: Mounts, target: Target, source: string, mayCreate: boolean, image: string): void {
    const { directory, lookup } = this.#project
    const from = resolve(directory, source)
    const near = relative(directory, from)
    // A path that begins with the variable PWD is absolute, and yet in the project.
    const isOfNode = isAbsolute(source) && (/^\.\.(\/|$)/.test(near) || directory === '/')
    if (source.startsWith('~')) addHomePath(mounts, target, source, lookup('HOME'))
    else if (isOfNode) addHostPath(mounts, target, from, image)
    else this.#addProjectPath(mounts, target, near, mayCreate)
  }

  #addProjectPath(mounts: Mounts, target: Target, near: string, mayCreate: boolean): void {
    const { item, path, readOnly } = target
    const from = resolve(this.#project.directory, near)
    const shown = near.startsWith('../') ? near : `./${near}`
    const found = examine(from)
    const isNew = found === 'empty' || (found === 'missing' && mayCreate && !FILE_ENDING.test(from))
    if (found instanceof Error) item.reject(`cannot read ${shown}: ${found.message}`)
    else if (isNew && this.#written.has(from)) {
      const name = volumeNameOf('dir', near)
      item.note(`${shown} is ${found}, so it is the volume ${name}, as long as you put no files there`)
      addVolume(mounts, target, name)
    } else if (found === 'missing') item.reject(`there is no ${shown}`)
    else if (found === 'folder' && !readOnly && !isScratch(target) && DATABASE_FOLDER.test(path))
      item.reject(`${shown} contains files, so each release would reset the database to them; use a named volume`)
    else addPacked(mounts, target, from)
  }
}

const isScratch = ({ item }: Target): boolean => item.get('x-hivemind').get('scratch').flag() === true

/** Read the `x-hivemind` keys of a mount that has been added. */
function addOptions({ volumes, hostPaths, mountOptions }: Mounts, target: Target): void {
  const { item, path, readOnly } = target
  const [shared, concurrent] = [item.get('x-hivemind').get('shared'), item.get('x-hivemind').get('concurrent')]
  const volume = volumes.find(one => one.path === path)
  const isHostPath = hostPaths.some(one => one.path === path)
  const options: MountOptions = isScratch(target) ? { scratch: true } : {}
  if (shared.flag()) {
    if (isHostPath) options.shared = true
    else shared.reject('only a host path can be shared between nodes')
  }
  if (concurrent.flag() && !readOnly) {
    if (isHostPath) options.concurrent = true
    else if (volume !== undefined) volume.concurrent = true
    else concurrent.reject('each replica has its own files at this path; remove this key')
  }
  if (Object.keys(options).length > 0) mountOptions.set(path, options)
}

/** Docker passes these options to mount(2), and with `o: bind` the type does not matter. */
function boundPathOf(options: Value): string | undefined {
  const [flags = '', device = ''] = ['o', 'device', 'type'].map(key => options.get(key).text())
  const [bind, ...others] = flags.split(',').filter(flag => flag !== 'rw')
  if (!/^r?bind$/.test(bind ?? '') || others.length > 0)
    return options.reject('only "o: bind" is supported; mount other file systems on the nodes, and use that path')
  return /^[^~]/.test(device) ? device : options.reject('expected a path on the nodes under "device"')
}

/** Files of a home folder, such as keys, are never copied to the cluster. */
function addHomePath(mounts: Mounts, target: Target, source: string, home: string | undefined): void {
  const path = posix.normalize(source.slice(1))
  const found = home && source.startsWith('~/') ? examine(resolve(home, `.${path}`)) : 'unknown'
  if ((found === 'missing' || found === 'empty') && !target.readOnly && !FILE_ENDING.test(path)) {
    const name = volumeNameOf('home', path)
    target.item.note(`${source} is ${found}, so it is the volume ${name}`)
    addVolume(mounts, target, name)
  } else target.item.reject('nodes do not have your home folder; use a volume, or a path in the project')
}

function addHostPath({ hostPaths }: Mounts, { item, path, readOnly }: Target, source: string, image: string): void {
  const isDocker = DOCKER_FILES.test(source)
  if (isDocker && DOCKER_PROXIES.test(image)) {
    item.reject('this proxy would find no services, since Docker does not run them; give them routes under x-hivemind')
    return
  }
  hostPaths.push(...(item.checked(serviceRights.shape.hostPaths, [{ source, path, readOnly }]) ?? []))
  const caution = isDocker ? "; it works only on a node that has Docker, which cannot see hivemind's containers" : ''
  item.note(`${source} is a path on the node of each replica, so only an admin may apply this${caution}`)
}

/** The mounts of a service. If several have the same path, the last one counts. */
function targetsOf(list: Value): readonly Target[] {
  const targets = new Map<string, Target>()
  for (const item of list.items()) {
    const text = item.get('target').text() ?? ''
    const path = posix.resolve('/', text)
    if (!text.startsWith('/')) item.reject('expected an absolute path in the container')
    else {
      targets.get(path)?.item.settle()
      targets.set(path, { item, path, readOnly: item.get('read_only').flag() ?? false })
    }
  }
  return [...targets.values()]
}

type VolumeSettings = Pick<ServiceDraft['volumes'][number], 'sizeMiB' | 'backup' | 'standbySeconds' | 'concurrent'>

function standbySecondsOf(standby: Value): number | undefined {
  const text = standby.text()
  return text === undefined ? undefined : (parseStandby(text) ?? standby.reject(STANDBY_EXPECTED))
}

function volumeSettingsOf(extension: Value): VolumeSettings {
  const size = extension.get('size')
  const schema = VOLUME.pick({ sizeMiB: true })
  const { sizeMiB } = size.checked(schema, { sizeMiB: size.mebibytes() }) ?? {}
  const standbySeconds = standbySecondsOf(extension.get('standby'))
  return { sizeMiB, standbySeconds, backup: scheduleIn(extension.get('backup')) }
}

function addVolume({ volumes }: Mounts, target: Target, name: string, settings: VolumeSettings = {}): void {
  const { item, path, readOnly } = target
  volumes.push(...(item.checked(serviceDraft.shape.volumes, [present({ name, path, readOnly, ...settings })]) ?? []))
}

/** Mount a volume that the cluster has already, and that the application does not own. */
function addExternalVolume(
  { volumes }: Mounts,
  { item, path, readOnly }: Target,
  key: string,
  definition: Value
): void {
  const name = externalNameOf(key, definition)
  for (const own of [definition.get('driver'), definition.get('x-hivemind')])
    if (own.isGiven) own.reject('an external volume is used as it is; remove this key')
  volumes.push(...(item.checked(serviceDraft.shape.volumes, [{ name, path, readOnly, external: true }]) ?? []))
  item.note(`the volume ${name.slice(0, 80)} must already exist, and only an admin may apply this`)
}

/** Pack a file or folder into the release. Each gets its own top-level name, so none is below another's symlink. */
function addPacked({ files, pack }: Mounts, { item, path, readOnly }: Target, from: string): void {
  const source = `mount-${pack.length + 1}`
  files.push(...(item.checked(serviceDraft.shape.files, [{ source, path, readOnly }]) ?? []))
  item.uses(from)
  pack.push({ from: realpathSync.native(from), source })
}

/** As in YAML, a mode is octal only with a leading zero. */
function longTmpfsOptions({ item, readOnly }: Target): readonly string[] {
  const mode = item
    .get('tmpfs')
    .get('mode')
    .text()
    ?.replace(/^0(?=\d)/, '0o')
  return [...(readOnly ? ['ro'] : []), ...(mode === undefined ? [] : [`mode=${Number(mode).toString(8)}`])]
}

function addTmpfs(
  { tmpfs, tmpfsOptions }: Mounts,
  { item, path }: Omit<Target, 'readOnly'>,
  sizeMiB: number | undefined,
  options: readonly string[]
): void {
  const { known, unknown } = Object.groupBy(options, option => (TMPFS_OPTION.test(option) ? 'known' : 'unknown'))
  if (unknown !== undefined) item.ignore(`these options are not used: ${unknown.join(', ').slice(0, 80)}`)
  if (known !== undefined) tmpfsOptions.set(path, known)
  const checked =
    path === '/dev/shm'
      ? item.reject('every container already has this mount; "shm_size" sets its size')
      : item.checked(containerSpec.shape.tmpfs, [present({ path, sizeMiB: sizeMiB || undefined })])
  for (const one of checked ?? []) tmpfs.set(path, one)
}

/** `PATH[:OPTIONS]`. */
function addShortTmpfs(mounts: Mounts, item: Value): void {
  const [text = '', list = ''] = item.text()?.split(':') ?? []
  const options = list.split(',').filter(option => option !== '' && option !== 'rw')
  const size = options.find(option => option.startsWith('size='))
  const sizeMiB = size === undefined ? undefined : item.attempt(() => parseMiB(size.slice('size='.length)))
  const path = text.startsWith('/') ? posix.resolve(text) : text
  addTmpfs(
    mounts,
    { item, path },
    sizeMiB,
    options.filter(option => option !== size)
  )
}
