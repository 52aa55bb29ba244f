/**
 * The manifests that this process has read last, by URL. Docker Hub counts each GET of a manifest against its limit of
 * pulls, but not the HEAD which shows that a known one is still current.
 */
const COUNT_MAX = 256
const BYTES_MAX = 32_768

export class ManifestCache {
  readonly #manifests = new Map<string, Buffer>()

  get(url: URL): Buffer | undefined {
    return this.#manifests.get(url.href)
  }

  set(url: URL, manifest: Buffer): void {
    this.#manifests.delete(url.href)
    if (manifest.length <= BYTES_MAX) this.#manifests.set(url.href, manifest)
    const [oldest = ''] = this.#manifests.keys()
    if (this.#manifests.size > COUNT_MAX) this.#manifests.delete(oldest)
  }
}
