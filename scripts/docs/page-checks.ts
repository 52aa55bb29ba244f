/**
 * Checks of written pages: links, anchors, paths, npm scripts, the list of dependencies, the README and the changelog.
 *
 * Pure.
 */
import { posix } from 'node:path'

/** Pages by their path from the root. */
export type Pages = ReadonlyMap<string, string>

/**
 * Links to a file that does not exist, or to a heading that its page does not have.
 *
 * @param exists - whether the repository has a file or folder of that path
 */
export function linkProblems(pages: Pages, exists: (path: string) => boolean): string[] {
  const anchorsByPage = new Map([...pages].map(([path, text]) => [path, anchorsOf(text)]))
  return [...pages].flatMap(([path, text]) =>
    localLinks(path, text).flatMap(({ link, target, anchor }) => {
      if (target.startsWith('..') || !exists(target)) return [`${path} links to ${link}, but ${target} does not exist`]
      const anchors = anchorsByPage.get(target)
      if (anchor === undefined || anchors === undefined || anchors.includes(anchor)) return []
      return [`${path} links to ${link}, but ${target} has no such heading`]
    })
  )
}

const withoutFences = (text: string): string => text.replace(/^```[\s\S]*?^```/gm, '')
const withoutCode = (text: string): string => withoutFences(text).replace(/`[^`\n]*`/g, '')

const linksOf = (text: string): string[] =>
  [...withoutCode(text).matchAll(/\]\(([^)\s]+)\)/g)].map(match => match[1] ?? '')

interface Link {
  /** As it is written. */
  readonly link: string
  /** The path from the root. */
  readonly target: string
  readonly anchor: string | undefined
}

/** The links of a page, without those that are URLs. */
export const localLinks = (path: string, text: string): Link[] =>
  linksOf(text)
    .filter(link => !/^[a-z]+:/.test(link))
    .map(link => {
      const [file = '', anchor] = link.split('#')
      return { link, target: file === '' ? path : posix.join(posix.dirname(path), file), anchor }
    })

/** A row of a table has no heading, so it gets its anchor from HTML. */
const anchorsOf = (text: string): string[] => [
  ...headingsOf(text),
  ...(withoutFences(text).match(/(?<=<a id=")[^"]+/g) ?? [])
]

/** Anchors of a page's headings, as GitHub makes them: a repeated heading gets a number. */
function headingsOf(text: string): string[] {
  const anchors: string[] = []
  for (const line of withoutFences(text)
    .split('\n')
    .filter(line => /^#+ /.test(line))) {
    const title = line.replace(/^#+ /, '').trim().toLowerCase()
    const anchor = title.replace(/[^\p{L}\p{N} _-]/gu, '').replaceAll(' ', '-')
    let unique = anchor
    for (let repeated = 1; anchors.includes(unique); repeated++) unique = `${anchor}-${repeated}`
    anchors.push(unique)
  }
  return anchors
}

/**
 * Paths that a page names and that do not exist: sources in `code`, and anything below a top-level folder.
 *
 * The end of a path is enough, and `src` and `test` may be left out: `raft/tick.ts` is
 * `packages/core/raft/src/tick.ts`. Paths with `*` or a word in capitals stand for many; what a build writes need not
 * be there, nor a file that the page asks its reader to save.
 *
 * @param paths - all files of the repository
 */
export function pathProblems(pages: Pages, paths: readonly string[]): string[] {
  const folders = new Set(paths.filter(path => path.includes('/')).map(path => path.split('/')[0] ?? ''))
  const known = new Set(paths.flatMap(path => [...endsOf(path), ...endsOf(path.replace(/\/(src|test)\//, '/'))]))
  const isChecked = (word: string): boolean =>
    !/^\.\.|\*|\b[A-Z]{2,}\b(?!\.md)|\/(dist|bundle)\//.test(word) &&
    (SOURCE.test(word) || folders.has(word.split('/')[0] ?? ''))
  return [...pages].flatMap(([page, text]) => {
    const inCode = [...withoutFences(text).matchAll(/`([\w.-]+)`/g)].map(match => match[1] ?? '')
    const words = [...text.matchAll(/(?<![\w./@~:-])[\w.*-]+(?:\/[\w.*-]+)+/g)].map(([word]) =>
      word.replace(/[.-]+$/, '')
    )
    const saved = [...text.matchAll(/^```\w+ title="(.*)"$/gm)].map(match => match[1])
    return [...new Set([...inCode.filter(word => SOURCE.test(word)), ...words])]
      .filter(word => isChecked(word) && !known.has(word) && !saved.includes(posix.normalize(word)))
      .map(word => `${page} names ${word}, which does not exist`)
  })
}

const SOURCE = /\w\.(ts|js|proto)$/

/** Every file and folder of a path, from any of its parts on. */
const endsOf = (path: string): string[] => {
  const parts = path.split('/')
  return parts.flatMap((_, end) => parts.slice(0, end + 1).map((_, from) => parts.slice(from, end + 1).join('/')))
}

/** `npm run NAME` in a page, where package.json has no such script. */
export function scriptProblems(pages: Pages, scripts: readonly string[]): string[] {
  return [...pages].flatMap(([path, text]) => {
    const named = [...text.matchAll(/npm run (?:-s )?([a-z:-]+)/g)].map(match => match[1] ?? '')
    const missing = [...new Set(named)].filter(name => !scripts.includes(name))
    return missing.map(name => `${path} names npm run ${name}, but package.json has no such script`)
  })
}

/**
 * Dependencies without a line in the page, and lines without a dependency.
 *
 * @param dependencies - third-party packages that some package.json names
 */
export function dependencyProblems(dependencies: readonly string[], page: string): string[] {
  const lines = [...page.matchAll(/^\| `([^`]+)` \|/gm)].map(match => match[1] ?? '')
  const known = new Set(dependencies)
  return [
    ...[...known].filter(name => !lines.includes(name)).map(name => `docs/internals/dependencies.md lacks ${name}`),
    ...lines
      .filter(name => !known.has(name))
      .map(name => `docs/internals/dependencies.md lists ${name}, but no package.json does`),
    ...lines
      .filter((name, at) => lines.indexOf(name) !== at)
      .map(name => `docs/internals/dependencies.md lists ${name} twice`)
  ]
}

const README_WORDS_MAX = 1000

/** Counts words as `wc -w` does, including those in code blocks. */
export function readmeProblems(text: string): string[] {
  const count = text.match(/\S+/g)?.length ?? 0
  return count > README_WORDS_MAX ? [`README.md has ${count} words, at most ${README_WORDS_MAX} are allowed`] : []
}

const HIGHLIGHTS_MAX = 5

/** Each release must begin with what a reader needs first. The oldest one has no upgrade, and is left out. */
export function changelogProblems(text: string): string[] {
  const releases = text.split(/^## /m).slice(1, -1)
  return releases.flatMap(release => {
    const [title = '', highlights = '', demands = '', ...rest] = release.split(/^### /m)
    const name = `CHANGELOG.md: ${title.split(/\s/, 1).join('')}`
    if (!highlights.startsWith('Highlights\n') || !demands.startsWith('What the upgrade demands\n')) {
      return [`${name} must begin with "Highlights" and "What the upgrade demands"`]
    }
    const count = highlights.match(/^- /gm)?.length ?? 0
    return [
      ...(count > HIGHLIGHTS_MAX ? [`${name} has ${count} highlights, at most ${HIGHLIGHTS_MAX} are allowed`] : []),
      ...(rest.slice(1).some(isAboutSecurity) ? [`${name} must list its security fixes before other changes`] : [])
    ]
  })
}

const isAboutSecurity = (section: string): boolean => /^(Security fixes|Holes in )/.test(section)
