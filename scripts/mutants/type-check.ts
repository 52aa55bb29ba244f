/**
 * Type-checks each planted bug: any test would find one that does not load.
 *
 * Reads the repository through the compiler.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import ts from '@typescript/typescript6'
import { applyMutant, type Mutant, pathOf } from './mutant.ts'

/** Compiler errors of the mutants, one sentence each. */
export function typeErrors(root: string, mutants: readonly Mutant[]): string[] {
  const bugs = new Map<string, string>()
  let version = 0
  const service = ts.createLanguageService(host(root, bugs, () => String(version)))
  const faults: string[] = []
  // Many files at a time, one bug each: no bug changes a type that another file uses.
  for (const round of rounds(mutants)) {
    bugs.clear()
    version++
    for (const mutant of round) {
      const path = join(root, pathOf(mutant))
      bugs.set(path, applyMutant(mutant, readFileSync(path, 'utf8')))
    }
    for (const mutant of round) {
      const path = join(root, pathOf(mutant))
      for (const { messageText } of [...service.getSyntacticDiagnostics(path), ...service.getSemanticDiagnostics(path)])
        faults.push(`${mutant.id}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`)
    }
  }
  return faults
}

/** Groups of mutants with at most one for each file. */
function rounds(mutants: readonly Mutant[]): readonly Mutant[][] {
  const found: Mutant[][] = []
  for (const mutant of mutants) {
    const free = found.find(round => round.every(other => pathOf(other) !== pathOf(mutant)))
    if (free === undefined) found.push([mutant])
    else free.push(mutant)
  }
  return found
}

/** The sources of the repository, with the bugs in place of the original files. */
function host(root: string, bugs: ReadonlyMap<string, string>, version: () => string): ts.LanguageServiceHost {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.check.json'), ts.sys.readFile)
  const include = ['packages/*/*/src']
  const { options, fileNames } = ts.parseJsonConfigFileContent({ ...config, include }, ts.sys, root)
  const changed = new Set<string>()
  return {
    getCompilationSettings: () => options,
    getScriptFileNames: () => fileNames,
    getScriptVersion: path => {
      if (bugs.has(path)) changed.add(path)
      return changed.has(path) ? version() : '0'
    },
    getScriptSnapshot: path => {
      const text = bugs.get(path) ?? ts.sys.readFile(path)
      return text === undefined ? undefined : ts.ScriptSnapshot.fromString(text)
    },
    getCurrentDirectory: () => root,
    getDefaultLibFileName: settings => ts.getDefaultLibFilePath(settings),
    fileExists: ts.sys.fileExists,
    readFile: ts.sys.readFile,
    directoryExists: ts.sys.directoryExists,
    getDirectories: ts.sys.getDirectories
  }
}
