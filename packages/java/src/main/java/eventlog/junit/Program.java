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

/** The program {@code eventlog} of this package, or the one that EVENTLOG_PROGRAM names. */
final class Program implements Server {
  private static final String OTHER = System.getenv().getOrDefault("EVENTLOG_PROGRAM", "");
  private static final String OWN =
      System.getProperty("os.arch").replace("amd64", "x86_64") + "/eventlog";

  /** Runs the unpacked program, whose file is gone. */
  private static Process first;

  private final Process process; // it ends when nobody reads its output any more
  private final String address;

  private Program(Process process) throws IOException {
    this.process = process;
    address = process.inputReader(UTF_8).readLine();
  }

  static boolean isThere() {
    boolean isLinux = System.getProperty("os.name").equals("Linux");
    return !OTHER.isEmpty() || (isLinux && Program.class.getResource(OWN) != null);
  }

  static Program start(List<String> options) throws IOException {
    var arguments = new ArrayList<>(List.of("serve", "--memory"));
    arguments.addAll(options);
    var program = new Program(startProcess(arguments));
    if (program.address != null) return program;
    throw new IllegalStateException("the broker cannot start: " + program.errors());
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public boolean isAlive() {
    return process.isAlive();
  }

  /** The system closes connections shortly before it tells that a process has ended. */
  @Override
  public Optional<String> lastWords() {
    Process ended = process.onExit().completeOnTimeout(null, 1, TimeUnit.SECONDS).join();
    return ended == null ? Optional.empty() : Optional.of(errors());
  }

  private String errors() {
    return String.join("\n", process.errorReader(UTF_8).lines().toList());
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

  /** The file goes as soon as the program runs, so that none is left when this JVM is killed. */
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
   * The system refuses to run a file that is open for writing. A process that another thread starts
   * in these milliseconds has it open, too, until it runs its own program.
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
