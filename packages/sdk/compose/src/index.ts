/** Reads Compose files, and compiles them into applications. See https://compose-spec.io */
export type { BaseBuild, Build, BuildCache, PackedPath, Project, ProjectService, Pull, ReadOptions } from './project.ts'
export { findComposeFiles, type OpenedProject, openProject, readEnvFile, readProject } from './read-project.ts'
export { formatNotes, formatRemark, type Place, RefusedFile, type Remark, refuse } from './remarks.ts'
export { readText } from './text-file.ts'
export { readYaml, writeYaml, YAML_LIMITS, type YamlFile, type YamlLimits } from './yaml/parse.ts'
