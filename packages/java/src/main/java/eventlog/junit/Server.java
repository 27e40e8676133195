package eventlog.junit;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Hosts an in-memory broker. It stops when this JVM exits, for any reason. */
interface Server {
  /**
   * Starts a server with these {@code eventlog serve} options: a native executable if there is one
   * for this machine, otherwise WebAssembly. Throws IllegalStateException with the reason if the
   * options are invalid.
   */
  static Server start(List<String> options) throws IOException {
    return Program.isAvailable() ? Program.start(options) : WasmHost.start(options);
  }

  String address();

  /** Returns true if another test can use this server. Otherwise it has exited, or now stops. */
  boolean recycle();

  /** Returns when the server has exited. */
  void stop();

  /** Throws IllegalStateException if this many more bytes would exceed the memory limit. */
  void requireMemory(long bytes);

  /** Returns the error, if the memory limit has rejected a producer since the previous call. */
  Optional<String> takeMemoryError();

  /** Returns why the server exited, if it has exited or does so within a second. */
  Optional<String> exitReason();
}
