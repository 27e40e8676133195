/** The driver of Chronicle Queue. log_drivers.py defines its command line and its output. */
public final class ChronicleDriver {
  private ChronicleDriver() {}

  public static void main(String[] arguments) throws Exception {
    // Any error invalidates the measurement, even on another thread.
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, error) -> {
          error.printStackTrace();
          Runtime.getRuntime().halt(1);
        });
    Job job = Job.parse(arguments);
    switch (job.operation()) {
      case "append" -> {
        Appends.warmUpCompiler(job);
        Appends.measure(job);
      }
      case "fill" -> Appends.measure(job);
      case "replay" -> Replay.measure(job);
      case "send" -> Latency.send(job);
      case "receive-spinning" -> Latency.receive(job);
      default -> throw new IllegalArgumentException("unknown operation: " + job.operation());
    }
    System.exit(0); // without waiting for Chronicle's background threads
  }
}
