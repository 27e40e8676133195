package eventlog.junit;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** What serves a broker in memory. It ends with this JVM, however that ends. */
interface Server {
  /**
   * With these options of {@code eventlog serve}: a program where there is one for this machine, and
   * WebAssembly elsewhere. Throws IllegalStateException with the reason when it refuses them.
   */
  static Server start(List<String> options) throws IOException {
    return Program.isThere() ? Program.start(options) : WasmHost.start(options);
  }

  String address();

  boolean isAlive();

  /** Why it has ended, if it has or does so within a second. */
  Optional<String> lastWords();
}
