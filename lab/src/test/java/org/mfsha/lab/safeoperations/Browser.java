package org.mfsha.lab.safeoperations;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Json;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Runs headless Chromium on a lab host. Commands are sent over HTTP (W3C WebDriver) to chromedriver, which runs outside
 * the lab and communicates with the browser through a pair of pipes.
 */
final class Browser implements AutoCloseable {
    static final Path DRIVER = Path.of("/usr/bin/chromedriver");

    private static final Path CHROMIUM = Path.of("/usr/bin/chromium");
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final Pattern PORT = Pattern.compile("successfully on port (\\d+)");

    private final HttpClient client = HttpClient.newHttpClient();
    private final Process driver;
    private final String session;

    private Browser(Process driver, String baseUrl, Map<String, Object> options)
            throws IOException, InterruptedException {
        this.driver = driver;
        Object newSession = send(
                "POST",
                baseUrl,
                Map.of(
                        "capabilities",
                        Map.of(
                                "alwaysMatch",
                                Map.of("goog:chromeOptions", options, "goog:loggingPrefs", Map.of("browser", "ALL")))));
        this.session = baseUrl + "/" + ((Map<?, ?>) newSession).get("sessionId");
    }

    /**
     * Starts a browser in the given network namespace.
     *
     * @param directory an empty directory for the browser profile
     */
    static Browser start(NetworkNamespace host, Path directory)
            throws IOException, InterruptedException, TimeoutException {
        String inside = String.join(" ", host.inside(List.of(CHROMIUM.toString())));
        Path program = Files.writeString(directory.resolve("chromium"), "#!/bin/sh\nexec " + inside + " \"$@\"\n");
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        Path log = directory.resolve("chromedriver.log");
        Process driver = new ProcessBuilder(DRIVER.toString(), "--port=0")
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            String port = Await.value("the port of chromedriver", TIMEOUT, () -> port(log));
            List<String> arguments = List.of(
                    "--headless",
                    "--remote-debugging-pipe",
                    "--disable-gpu",
                    "--disable-quic",
                    "--no-first-run",
                    "--disable-background-networking",
                    "--disable-component-update",
                    "--disable-sync",
                    "--no-sandbox", // A lab needs root; Chromium's sandbox does not run as root.
                    "--user-data-dir=" + directory.resolve("profile"));
            return new Browser(
                    driver,
                    "http://127.0.0.1:" + port + "/session",
                    Map.of("binary", program.toString(), "args", arguments));
        } catch (IOException | InterruptedException | TimeoutException | RuntimeException failure) {
            driver.destroy();
            throw failure;
        }
    }

    private static Optional<String> port(Path log) throws IOException {
        Matcher matcher = PORT.matcher(Files.readString(log));
        return matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
    }

    private Object send(String method, String url, Map<String, ?> content) throws IOException, InterruptedException {
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url)).timeout(TIMEOUT);
        HttpRequest.BodyPublisher body = content.isEmpty() && !method.equals("POST")
                ? HttpRequest.BodyPublishers.noBody()
                : HttpRequest.BodyPublishers.ofString(Json.toLine(content));
        HttpResponse<String> response = client.send(
                request.method(method, body).build(), HttpResponse.BodyHandlers.ofString(StandardCharsets.UTF_8));
        Object value = Json.parseObject(response.body()).get("value");
        if (response.statusCode() != 200) {
            throw new IOException(method + " " + url + ": " + value);
        }
        return value;
    }

    void open(String url) throws IOException, InterruptedException {
        send("POST", session + "/url", Map.of("url", url));
    }

    /** Runs a script in the page and returns its result. */
    Object run(String script) throws IOException, InterruptedException {
        return send("POST", session + "/execute/sync", Map.of("script", script, "args", List.of()));
    }

    /** Returns the visible text of the first matching element, or an empty string if there is none. */
    String text(String selector) throws IOException, InterruptedException {
        return String.valueOf(run("return document.querySelector('" + selector + "')?.innerText ?? ''"));
    }

    /** Sends a Chrome DevTools Protocol command. */
    Map<?, ?> command(String name, Map<String, ?> parameters) throws IOException, InterruptedException {
        return (Map<?, ?>) send("POST", session + "/goog/cdp/execute", Map.of("cmd", name, "params", parameters));
    }

    /** Returns the messages in the browser's console log, except for network errors. */
    List<String> consoleMessages() throws IOException, InterruptedException {
        List<?> entries = (List<?>) send("POST", session + "/se/log", Map.of("type", "browser"));
        return entries.stream()
                .map(entry -> String.valueOf(((Map<?, ?>) entry).get("message")))
                .filter(message -> !message.contains("net::ERR_"))
                .toList();
    }

    /** Saves a screenshot of the whole page at the given viewport width. */
    void saveScreenshot(Path file, int width, boolean phone, String colorScheme)
            throws IOException, InterruptedException {
        command(
                "Emulation.setEmulatedMedia",
                Map.of(
                        "features",
                        List.of(
                                Map.of("name", "prefers-color-scheme", "value", colorScheme),
                                Map.of("name", "prefers-reduced-motion", "value", "reduce")))); // No animations.
        command(
                "Emulation.setDeviceMetricsOverride",
                Map.of(
                        "width",
                        width,
                        "height",
                        phone ? 844 : 900,
                        "deviceScaleFactor",
                        phone ? 2 : 1,
                        "mobile",
                        phone));
        Object base64Image = command("Page.captureScreenshot", Map.of("captureBeyondViewport", true))
                .get("data");
        Files.createDirectories(file.getParent());
        Files.write(file, Base64.getDecoder().decode(base64Image.toString()));
    }

    @Override
    public void close() throws IOException {
        try {
            send("DELETE", session, Map.of());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            client.close();
            driver.destroy();
        }
    }
}
