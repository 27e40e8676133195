package eventlog.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A broker process: this package's {@code eventlog} executable, or EVENTLOG_PROGRAM. */
final class Program implements Server {
  private static final String OTHER = System.getenv().getOrDefault("EVENTLOG_PROGRAM", "");
  private static final String OWN =
      System.getProperty("os.arch").replace("amd64", "x86_64") + "/eventlog";

  /** The first process, which runs the unpacked executable after its file was deleted. */
  private static Process first;

  private final Process process; // exits when its output pipe is closed
  private final String address;
  private String errors; // null until the process has exited

  private Program(Process process) throws IOException {
    this.process = process;
    address = process.inputReader(UTF_8).readLine();
  }

  static boolean isAvailable() {
    boolean isLinux = System.getProperty("os.name").equals("Linux");
    return !OTHER.isEmpty() || (isLinux && Program.class.getResource(OWN) != null);
  }

  static Program start(List<String> options) throws IOException {
    var arguments = new ArrayList<>(List.of("serve", "--memory"));
    arguments.addAll(options);
    var program = new Program(startProcess(arguments));
    if (program.address != null) return program;
    throw new IllegalStateException("the broker cannot start: " + program.describeExit());
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public boolean recycle() {
    return process.isAlive();
  }

  @Override
  public void stop() {
    synchronized (Program.class) { // another broker may be starting from this one's executable
      process.destroyForcibly().onExit().join();
    }
  }

  /** A process has no memory limit. */
  @Override
  public void requireMemory(long bytes) {}

  @Override
  public Optional<String> takeMemoryError() {
    return Optional.empty();
  }

  /** Waits briefly, because connections close shortly before the process exit is reported. */
  @Override
  public Optional<String> exitReason() {
    Process ended = process.onExit().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
    return ended == null ? Optional.empty() : Optional.of(describeExit());
  }

  private synchronized String describeExit() {
    if (errors == null) errors = String.join("\n", process.errorReader(UTF_8).lines().toList());
    return (errors + " (exit code " + process.onExit().join().exitValue() + ")").strip();
  }

  private static synchronized Process startProcess(List<String> arguments) throws IOException {
    if (!OTHER.isEmpty()) return start(OTHER, arguments);
    if (first != null && first.isAlive()) return start("/proc/" + first.pid() + "/exe", arguments);
    first = unpackAndStart(arguments);
    return first;
  }

  private static Process start(String program, List<String> arguments) throws IOException {
    var command = new ArrayList<>(List.of(program));
    command.addAll(arguments);
    return new ProcessBuilder(command).start();
  }

  /** Deletes the file as soon as it runs, so that nothing is left if this JVM is killed. */
  private static Process unpackAndStart(List<String> arguments) throws IOException {
    try (InputStream packed = Program.class.getResourceAsStream(OWN)) {
      Path file = Files.createTempFile("eventlog-", "");
      try {
        Files.copy(packed, file, StandardCopyOption.REPLACE_EXISTING);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
        return startWhenClosed(file.toString(), arguments);
      } finally {
        Files.delete(file);
      }
    }
  }

  /**
   * Retries, because Linux cannot execute a file that is open for writing. A process that another
   * thread has just forked inherits the descriptor until it calls exec.
   */
  private static Process startWhenClosed(String program, List<String> arguments)
      throws IOException {
    for (int tries = 1; ; tries++) {
      try {
        return start(program, arguments);
      } catch (IOException e) {
        if (tries == 20) throw e;
        LockSupport.parkNanos(5_000_000);
      }
    }
  }
}
