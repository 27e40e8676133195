package eventlog.junit;

import java.util.Arrays;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/** Finds the port that a Spring test has chosen for its first broker. */
final class FixedPort {
  private static final Pattern FIRST_LISTENER = Pattern.compile("^[^,]*:(\\d+)");

  private FixedPort() {}

  /** Returns 0 for any free port. {@code listeners} is Kafka's setting of that name, or null. */
  static int of(int[] ports, int brokers, Object listeners) {
    if (Arrays.stream(ports).allMatch(port -> port == 0)) {
      var listener = FIRST_LISTENER.matcher(String.valueOf(listeners));
      return listener.find() ? Integer.parseInt(listener.group(1)) : 0;
    }
    if (Arrays.equals(ports, IntStream.range(ports[0], ports[0] + brokers).toArray())) {
      return ports[0];
    }
    throw new IllegalArgumentException(
        "the ports are " + Arrays.toString(ports) + ", but must be 0, or " + brokers
            + " consecutive ones");
  }
}
