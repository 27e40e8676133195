package eventlog.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A running broker, which is controlled by JSON over HTTP. */
final class Control {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  /** Brokers that no test is currently using, by their options. */
  private static final Map<List<String>, Queue<Control>> idle = new ConcurrentHashMap<>();

  private final List<String> options;
  private final Server server;

  private Control(List<String> options) {
    this.options = options;
    try {
      server = Server.start(options);
    } catch (IOException e) {
      throw new UncheckedIOException("the broker cannot start: " + e.getMessage(), e);
    }
  }

  /** Returns an empty broker with these {@code eventlog serve} options. */
  static Control take(List<String> options) {
    var broker = idle.computeIfAbsent(options, none -> new ConcurrentLinkedQueue<>()).poll();
    if (broker == null) return new Control(options);
    broker.reset();
    return broker;
  }

  void giveBack() {
    if (server.isAlive()) idle.get(options).add(this);
  }

  String address() {
    return server.address();
  }

  void reset() {
    call("POST", "/reset", null);
  }

  /** Throws IllegalArgumentException with the broker's reason if it rejects the request. */
  Json call(String method, String path, Object body) {
    var bytes = body == null ? new byte[0] : Json.of(body).text().getBytes(UTF_8);
    var answer = new Json(new String(send(method, path, bytes, Duration.ZERO), UTF_8));
    // A long response can fail partway through. Its last line then has the error.
    String last = answer.text().substring(answer.text().lastIndexOf('\n') + 1);
    if (last.startsWith("error: ")) throw new IllegalStateException(last);
    return answer;
  }

  /** Like call, with raw bytes. Throws AssertionError if the broker's wait times out. */
  byte[] send(String method, String path, byte[] body, Duration wait) {
    try {
      var url = URI.create("http://" + address() + path).toURL();
      var connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
      connection.setRequestMethod(method);
      connection.setReadTimeout((int) TIMEOUT.plus(wait).toMillis());
      if (method.equals("POST")) {
        connection.setDoOutput(true);
        connection.getOutputStream().write(body);
      }
      int status = connection.getResponseCode();
      boolean done = status == HttpURLConnection.HTTP_OK;
      try (var input = done ? connection.getInputStream() : connection.getErrorStream()) {
        if (done) return input.readAllBytes();
        String why = new Json(new String(input.readAllBytes(), UTF_8)).fields().get("error").string();
        if (status == HttpURLConnection.HTTP_CLIENT_TIMEOUT) throw new AssertionError(why);
        throw new IllegalArgumentException(why);
      }
    } catch (IOException e) {
      String why = server.exitReason().orElseThrow(() -> new UncheckedIOException(e));
      throw new IllegalStateException("the broker has exited: " + why, e);
    }
  }
}
