/**
 * Finds MooseFS's programs and files on this host, stores and validates their configuration, and runs mfsmaster for
 * work that serves no client, such as a restore.
 *
 * <p><b>mfsmaster's copy of the exports has numeric IDs</b> ({@code ExportAccounts}), because a takeover needs reloads.
 * Only {@code mfsha apply} changes a known ID, because a faulty directory service can also return a wrong one. The IDs
 * have their own file, because {@code moosefs-config} does not exist before the first leader.
 *
 * <p><b>mfsmaster validates its own configuration</b> ({@code ConfigValidator}), because a second parser would differ
 * from MooseFS's.
 */
package org.mfsha.node.installation;
