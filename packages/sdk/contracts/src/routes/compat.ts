/** How the routes of earlier releases are read. */

/** Release 0.1.5 stores no owner of an allow list, and takes the private networks for the `public: false` of a file. */
export const UNTAGGED_ALLOW_OWNER = 'file'
