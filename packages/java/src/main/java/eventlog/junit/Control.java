package eventlog.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/** A running broker, which is controlled by JSON over HTTP. */
final class Control {
  private static final int TIMEOUT_MS = 60_000;
  private static final int HTTP_OK = 200;
  private static final int HTTP_TIMEOUT = 408;
  private static final byte[] NO_BODY = {};

  /** Brokers that no test is currently using, by their options. */
  private static final Map<List<String>, Queue<Control>> idle = new ConcurrentHashMap<>();

  private final List<String> options;
  private final Server server;
  private final Queue<HttpConnection> connections = new ConcurrentLinkedQueue<>(); // not in use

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
    var brokers = idle.computeIfAbsent(options, none -> new ConcurrentLinkedQueue<>());
    for (var broker = brokers.poll(); broker != null; broker = brokers.poll()) {
      try {
        broker.clear();
        return broker;
      } catch (IllegalStateException e) {
        if (broker.server.exitReason().isEmpty()) throw e;
      }
    }
    return new Control(options);
  }

  void giveBack() {
    if (server.recycle()) idle.get(options).add(this);
    else connections.forEach(HttpConnection::close);
  }

  void stop() {
    connections.forEach(HttpConnection::close);
    server.stop();
  }

  String address() {
    return server.address();
  }

  void reset() {
    call("POST", "/reset", null);
    server.takeMemoryError();
  }

  /** Throws IllegalStateException if the memory limit has rejected a producer since the reset. */
  void checkMemoryError() {
    var error = server.takeMemoryError();
    if (error.isPresent()) throw new IllegalStateException(error.get());
  }

  /** Throws IllegalArgumentException with the broker's reason if it rejects the request. */
  Json call(String method, String path, Object body) {
    var bytes = body == null ? NO_BODY : Json.of(body).utf8();
    var answer = new Json(new String(send(method, path, bytes, 0), UTF_8));
    // A long response can fail partway through. Its last line then has the error.
    String last = answer.text().substring(answer.text().lastIndexOf('\n') + 1);
    if (last.startsWith("error: ")) throw new IllegalStateException(last);
    return answer;
  }

  byte[] download(String path) {
    return send("GET", path, NO_BODY, 0);
  }

  /** Posts records. Throws IllegalStateException if they would exceed the memory limit. */
  Json store(String path, byte[] records) {
    server.requireMemory(2L * records.length); // for the request and for the stored records
    return new Json(new String(send("POST", path, records, 0), UTF_8));
  }

  /** Waits for a condition. Throws AssertionError with the broker's state on timeout. */
  void await(String path, Map<String, ?> condition, Duration timeout) {
    long timeoutMs = TimeUnit.MILLISECONDS.convert(timeout); // saturates
    var fields = new HashMap<String, Object>(condition);
    fields.put("timeout_ms", timeoutMs);
    send("POST", path, Json.of(fields).utf8(), timeoutMs);
  }

  private void clear() {
    int baselines = call("GET", "/baselines", null).fields().get("count").integer();
    for (int i = 0; i < baselines; i++) call("DELETE", "/baselines", null);
    reset();
  }

  private byte[] send(String method, String path, byte[] body, long waitMs) {
    int timeoutMs =
        TIMEOUT_MS + (int) Math.max(0, Math.min(waitMs, Integer.MAX_VALUE - TIMEOUT_MS));
    HttpConnection.Response response;
    try {
      HttpConnection connection = takeConnection();
      response = connection.send(method, path, body, timeoutMs);
      connections.add(connection);
    } catch (IOException e) {
      String why = server.exitReason().orElseThrow(() -> new UncheckedIOException(e));
      throw new IllegalStateException("the broker has exited: " + why, e);
    }
    if (response.status() == HTTP_OK) return response.body();
    String why = new Json(new String(response.body(), UTF_8)).fields().get("error").string();
    if (response.status() != HTTP_TIMEOUT) throw new IllegalArgumentException(why);
    throw new AssertionError(why + server.takeMemoryError().map("\n"::concat).orElse(""));
  }

  private HttpConnection takeConnection() throws IOException {
    for (var next = connections.poll(); next != null; next = connections.poll()) {
      if (next.isReusable()) return next;
      next.close();
    }
    return new HttpConnection(address());
  }
}
