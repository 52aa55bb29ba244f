/** What reading the Compose files of a project gives. */
import type { PrivatePart, RevealedVariable, Safeguards, ServiceDraft, ServiceTemplates } from '@hivemind/contracts'
import type { Remark } from './remarks.ts'

export interface ReadOptions {
  /** Where relative `files` are, and where the search for the default ones begins. */
  readonly directory: string
  /** Later ones override earlier ones. By default `compose.yaml` and the like, with its override file. */
  readonly files?: readonly string[] | undefined
  /** Instead of the name in the files, or that of their folder. */
  readonly name?: string | undefined
  /** Instead of `.env`. */
  readonly envFiles?: readonly string[] | undefined
  readonly profiles?: readonly string[] | undefined
  /** Whether a file from outside the project is refused. Otherwise it gets a note. */
  readonly isConfined?: boolean | undefined
  /** Variables of the user's shell. */
  readonly environment: Readonly<Record<string, string | undefined>>
}

/** An image that the user's docker, podman or buildah makes. Paths are absolute. */
export interface Build {
  readonly kind: 'build'
  /** The file allows only these. It is built for one of them. */
  readonly platforms?: readonly Platform[]
  /** A folder, or the URL of a Git repository. */
  readonly context: string
  /** The path of the Dockerfile, which is relative if the context is a URL. Absent with `dockerfileText`. */
  readonly dockerfile?: string
  readonly dockerfileText?: string
  readonly target?: string
  /** The `image` of the service, by which other Dockerfiles may name it. */
  readonly tag?: string
  readonly args: Readonly<Record<string, string>>
  /** More options that all three programs know, such as `--no-cache` or `--label=a=b`. */
  readonly options: readonly string[]
  /** The values of the secrets that come from variables, by their ids. */
  readonly secrets?: Readonly<Record<string, string>>
  readonly caches?: readonly BuildCache[]
  readonly bases?: readonly BaseBuild[]
}

/** An entry of `cache_from` or `cache_to`. */
export interface BuildCache {
  readonly direction: 'from' | 'to'
  /** Such as `type` and `ref`. */
  readonly fields: Readonly<Record<string, string>>
}

/** The build of another service, which is an additional context. */
export interface BaseBuild {
  /** What the Dockerfile calls it. */
  readonly name: string
  readonly service: string
  readonly build: Build
}

export interface Platform {
  /** As the file has it, such as `linux/arm64/v8`. */
  readonly text: string
  readonly architecture: string
}

export interface Pull {
  readonly kind: 'pull'
  readonly platforms?: readonly Platform[]
  readonly reference: string
  /** Whether to ask the registry also for a tag that the application uses already. */
  readonly always?: boolean
}

/** A file or folder of the project that becomes part of the release. */
export interface PackedPath {
  /** Absolute, on this machine. */
  readonly from: string
  /** Its relative path in the image `filesImage`: the `source` of an entry of `spec.files`. */
  readonly source: string
}

export interface ProjectService {
  readonly name: string
  /** Services with the same build have equal values. */
  readonly image: Build | Pull
  readonly pack: readonly PackedPath[]
  /** With `image`, `imageSource` and, if there is something to pack, `filesImage`, it is a `ServiceSpec`. */
  readonly spec: ServiceDraft
  /** It has only the variables of this machine. */
  readonly private: PrivatePart
  /** How the deployer makes the private part; absent if no variable goes into it. */
  readonly templates?: ServiceTemplates
  /** Whether the stored variables stand in for a `.env` that its `env_file` requires. */
  readonly lacksDotEnv?: boolean
  /** The secret variables that go into its spec. */
  readonly revealed?: readonly RevealedVariable[]
}

export interface Project extends Readonly<Omit<Safeguards, 'empty'>> {
  readonly name: string
  /** Whether nobody has chosen that name, so that it is the name of the folder. */
  readonly isNamedByFolder: boolean
  /** Absolute paths: the folder of the first file, and the files that were given or found. */
  readonly directory: string
  readonly files: readonly string[]
  /** Absolute paths of the files of variables and secrets. They must not get into an image. */
  readonly privateFiles: readonly string[]
  readonly services: readonly ProjectService[]
  /** The field `backups` of the request to apply it. */
  readonly backups: Readonly<Record<string, string>>
  /** The names of the variables whose values were left to the cluster. */
  readonly stored: readonly string[]
  /** Remarks about keys that are accepted, but do not work as with Docker. */
  readonly notes: readonly Remark[]
}
