/** For what is found out about this node once, and takes time. */
export function once<Result> (find: () => Promise<Result>): () => Promise<Result> {
  let result: Promise<Result> | null = null
  return () => result ??= find()
}
