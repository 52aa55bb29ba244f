/** For what is found out about this node once, and takes time. After a failure it is tried again. */
export function once<Result> (find: () => Promise<Result>): () => Promise<Result> {
  let result: Promise<Result> | null = null
  return () => result ??= find().catch(error => {
    result = null
    throw error
  })
}
