package org.mfsha.cli.manual;

/**
 * The version and date shown in the footer of every manual page.
 *
 * @param version the mfsha version
 * @param date the date, such as {@code 2026-11-26}
 */
public record ManFooter(String version, String date) {}
