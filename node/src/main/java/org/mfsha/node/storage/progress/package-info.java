/**
 * Progress reporting for long-running tasks, such as loading or downloading metadata and reading an archive. A task
 * only declares the files that it reads or writes. Its progress is derived from the sizes of those files and from the
 * file offsets of its process.
 */
package org.mfsha.node.storage.progress;
