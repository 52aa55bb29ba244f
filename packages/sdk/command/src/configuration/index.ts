/** What a section of a configuration file is written with. */
export * from './resources.ts'
export * from './section.ts'
