package org.mfsha.lab.safesetup;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The code blocks of a Markdown document for operators.
 *
 * @param name the path of the document, absolute or relative to the source checkout
 * @param blocks all fenced code blocks, in order
 */
record GuideDocument(String name, List<CodeBlock> blocks) {
    private static final String FENCE = "```";
    private static final String CHAPTER = "## ";

    static GuideDocument read(String name) {
        return parse(name, lines(name));
    }

    /** Reads a page of the guide, whose name has no directory and no extension. */
    static GuideDocument page(String name) {
        return read("docs/guide/" + name + ".md");
    }

    /** Reads the quick start as "Other layouts" in setup.md changes it for a witness, and a dedicated master on m1. */
    static GuideDocument quickStartWithWitness() {
        return quickStartWithWitness("docs/guide/quick-start.md");
    }

    /** Like {@link #quickStartWithWitness()}, for setup.md or the quick start of the previous release. */
    static GuideDocument quickStartWithWitness(String name) {
        String text = String.join("\n", lines(name))
                .replace(
                        ": m2,m3",
                        ": m2\nWitness, a host that only votes, such as a chunkserver (needed with fewer than three"
                                + " candidates): w1")
                .replace("init m2 m3", "init m2 --witness w1")
                .replace("# On every host:\necho", "# On m2 and w1:\necho")
                .replace("# On m2 and m3:", "# On m2:")
                .replace("m2, m3 since", "m2 since")
                .replaceAll("m3 +candidate.*", "w1 witness witness ...")
                .replace("m3", "w1");
        return parse(name, text.lines().toList());
    }

    private static GuideDocument parse(String name, List<String> lines) {
        List<CodeBlock> blocks = new ArrayList<>();
        String chapter = "";
        String section = "";
        for (int i = 0; i < lines.size(); i++) {
            String line = lines.get(i);
            if (line.startsWith("#")) {
                section = line.replaceFirst("#+ ", "");
                chapter = line.startsWith(CHAPTER) ? section : chapter;
            } else if (line.strip().startsWith(FENCE)) {
                int indent = line.indexOf(FENCE);
                List<String> text = lines.subList(i + 1, lines.size()).stream()
                        .takeWhile(each -> !each.strip().equals(FENCE))
                        .map(each -> each.substring(Math.min(indent, each.length())))
                        .toList();
                blocks.add(new CodeBlock(i + 1, chapter, section, line.substring(indent + FENCE.length()), text));
                i += text.size() + 1;
            }
        }
        return new GuideDocument(name, List.copyOf(blocks));
    }

    /** Returns the commands under a level-2 heading, in order, except those of separate blocks. */
    List<Step> steps(String chapter) {
        return steps(chapter, Hosts.NAMES);
    }

    List<Step> steps(String chapter, List<String> hosts) {
        return blocks.stream()
                .filter(block -> block.chapter().equals(chapter) && !block.isSeparate())
                .flatMap(block -> block.steps(hosts).stream())
                .toList();
    }

    /** Returns the part of this document under a level-2 heading, which must have a code block. */
    GuideDocument chapter(String heading) {
        List<CodeBlock> part =
                blocks.stream().filter(block -> block.chapter().equals(heading)).toList();
        if (part.isEmpty()) {
            throw new IllegalArgumentException(name + " has no code block under \"" + heading + "\"");
        }
        return new GuideDocument(name, part);
    }

    /** Returns the blocks between a heading of any level and the next heading, including separate blocks. */
    List<CodeBlock> section(String heading) {
        return blocks.stream().filter(block -> block.section().equals(heading)).toList();
    }

    private static List<String> lines(String name) {
        try {
            return Files.readAllLines(Path.of(System.getProperty("mfsha.root")).resolve(name));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
