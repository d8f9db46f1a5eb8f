package org.mfsha.node.checks;

import java.net.Inet4Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The ways in which the configuration of a program gives an address to its host. Any other mention of the address, for
 * example as a gateway, a name server or a route, is not an assignment. The source of each row is the program's manual
 * page for that file. Performs no I/O.
 */
public enum AddressSyntax {
    IFUPDOWN(
            "ifupdown",
            "^\\s*address\\s+@",
            "",
            "etc/network/{interfaces,interfaces.new}",
            "etc/network/interfaces.d/*"),
    NETPLAN(
            "netplan",
            "@/",
            "(?<inside>\\baddresses[\"']?\\s*+:)|(?<![\\w-])(?!label|lifetime)[a-z][\\w-]*+[\"']?\\s*+:(?![:0-9a-f])",
            "etc/netplan/*.yaml"),
    NETWORKD(
            "systemd-networkd",
            "^\\s*Address\\s*=\\s*@",
            "^\\s*+(?:(?<inside>\\[(?:Network|Address)])|\\[)",
            "etc/systemd/network/*.network",
            "etc/systemd/network/*.network.d/*.conf"),
    NETWORK_MANAGER(
            "NetworkManager", "^\\s*address(?:es)?[0-9]*\\s*=\\s*@", "", "etc/NetworkManager/system-connections/*"),
    IFCFG("the network scripts", "^\\s*IPADDR\\w*=[\"']?@", "", "etc/sysconfig/{network,network-scripts}/ifcfg-*"),
    DHCPCD("dhcpcd", "^\\s*static\\s+ip_address\\s*=\\s*@", "", "etc/dhcpcd.conf"),
    COMMAND(
            "a command",
            "\\bip\\s+(?:-\\S+\\s+)?a[dres]*\\s+(?:a|add|replace)\\s+(?:dev\\s+\\S+\\s+)?(?:local\\s+)?[\"']?@"
                    + "|\\bifconfig\\s+\\S+\\s+(?:inet\\s+)?@",
            "",
            "etc/network/{interfaces,interfaces.new}",
            "etc/network/{interfaces.d,if-up.d}/*",
            "etc/NetworkManager/dispatcher.d/*",
            "etc/rc.local",
            "etc/rc.d/rc.local",
            "etc/systemd/system/*.service"),
    KEEPALIVED(
            "keepalived",
            "(?:^|\\{)\\s*+(?:\\x40\\S+\\s+)?@|^\\s*\\$\\w+=@",
            "(?<inside>\\b(?:virtual|static)_ipaddress|^\\s*+\\$\\w+=)"
                    + "|}|\\b(?:vrrp_instance|global_defs|virtual_server)\\b",
            "etc/keepalived/keepalived.conf",
            "usr/local/etc/keepalived/keepalived.conf"),
    UCARP(
            "ucarp",
            "^\\s*(?:ucarp-vip\\s+|VIP_ADDRESS=[\"']?)@|\\bucarp\\s(?:.*\\s)?(?:-\\w*a\\s*|--addr[=\\s]\\s*)[\"']?@",
            "",
            "etc/network/{interfaces,interfaces.new}",
            "etc/network/interfaces.d/*",
            "etc/ucarp/*.conf",
            "etc/rc.local",
            "etc/rc.d/rc.local",
            "etc/systemd/system/*.service"),
    PACEMAKER("Pacemaker", "<nvpair(?=[^>]*\\sname=\"ip\")[^>]*\\svalue=\"@", "", "var/lib/pacemaker/cib/cib.xml"),
    HEARTBEAT("Heartbeat", "\\s(?:IPaddr2?::)?@", "", "etc/ha.d/haresources"),
    CTDB("CTDB", "^\\s*@", "", "etc/ctdb/public_addresses");

    private static final Pattern COMMENT = Pattern.compile("(?<!\\S)#.*|^\\s*+[;!].*", Pattern.DOTALL);
    private static final Pattern SOURCE = Pattern.compile("\\s*source(-directory)?\\s+(\\S+)\\s*");
    private static final Pattern INCLUDE = Pattern.compile("\\s*include[rmwba]?\\s+\"?([^\\s\"]+)\"?\\s*");

    private final String program;
    private final String assignment;
    private final Optional<Pattern> sections;

    @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
    private final List<String> files;

    /**
     * @param assignment a regular expression for a line, in which {@code @} stands for the address
     * @param sections a regular expression for the start of any section. Only a section that matches the group
     *     {@code inside} has assignments. Empty if the format has no sections
     * @param files glob patterns, relative to the root directory
     */
    AddressSyntax(String program, String assignment, String sections, String... files) {
        this.program = program;
        this.assignment = assignment;
        this.sections = sections.isEmpty() ? Optional.empty() : Optional.of(Pattern.compile(sections));
        this.files = List.of(files);
    }

    String program() {
        return program;
    }

    List<String> files() {
        return files;
    }

    /** Returns whether the program moves the address between hosts, instead of assigning it at boot. */
    boolean isFailoverManager() {
        return switch (this) {
            case KEEPALIVED, UCARP, PACEMAKER, HEARTBEAT, CTDB -> true;
            case IFUPDOWN, NETPLAN, NETWORKD, NETWORK_MANAGER, IFCFG, DHCPCD, COMMAND -> false;
        };
    }

    /** Returns a regular expression that matches the address, but no part of a longer one. */
    static String whole(Inet4Address address) {
        return "(?<![0-9.])" + Pattern.quote(address.getHostAddress()) + "(?![0-9.])";
    }

    /** Returns the numbers, from 1, of the lines that assign the address. */
    List<Integer> assigningLines(List<String> lines, Inet4Address address) {
        Pattern pattern = Pattern.compile(assignment.replace("@", whole(address)));
        List<Integer> numbers = new ArrayList<>();
        boolean isInside = sections.isEmpty();
        for (int index = 0; index < lines.size(); index++) {
            String line = withoutComment(lines.get(index));
            Matcher found = pattern.matcher(line);
            if (line.contains(address.getHostAddress()) && found.results().anyMatch(insideAfter(isInside, line))) {
                numbers.add(index + 1);
            }
            isInside = isInsideAfter(isInside, line);
        }
        return numbers;
    }

    private Predicate<MatchResult> insideAfter(boolean wasInside, String line) {
        return match -> isInsideAfter(wasInside, line.substring(0, match.end()));
    }

    private boolean isInsideAfter(boolean wasInside, String text) {
        return sections.flatMap(pattern -> pattern.matcher(text).results().reduce((_, later) -> later))
                .map(start -> start.group("inside") != null)
                .orElse(wasInside);
    }

    /** Returns the glob pattern of the files that a line includes, which may be relative to the line's file. */
    Optional<String> includedBy(String line) {
        Matcher source = SOURCE.matcher(withoutComment(line));
        Matcher include = INCLUDE.matcher(withoutComment(line));
        if (files.contains(IFUPDOWN.files.getFirst()) && source.matches()) {
            return Optional.of(source.group(2) + (source.group(1) == null ? "" : "/*"));
        }
        return this == KEEPALIVED && include.matches() ? Optional.of(include.group(1)) : Optional.empty();
    }

    private static String withoutComment(String line) {
        return COMMENT.matcher(line).replaceFirst("");
    }
}
