/**
 * Provides a client for the control socket of a running agent. Each request and each reply is one line of JSON.
 * {@code bin/mfsha status} returns the same information, but starts a JVM for every call.
 */
package org.mfsha.lab.control;
