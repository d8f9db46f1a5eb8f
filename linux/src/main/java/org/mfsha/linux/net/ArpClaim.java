package org.mfsha.linux.net;

import java.net.Inet4Address;

/** A claim to an IPv4 address that another machine made in an ARP packet. */
public record ArpClaim(Inet4Address address, MacAddress owner) {}
