/** Tests takeovers with firewalls, routers, IPv6 and several networks. */
package org.mfsha.lab.anynetwork;
