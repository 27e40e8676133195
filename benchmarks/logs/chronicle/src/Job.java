/** The command line of the driver. */
record Job(
    String operation,
    String directory,
    int valueBytes,
    int threads,
    boolean durable,
    int maxRecords,
    long maxNanos) {

  static Job parse(String[] arguments) {
    if (arguments.length != 8) {
      throw new IllegalArgumentException(
          "expected: SYSTEM OPERATION DIRECTORY BYTES THREADS DURABLE RECORDS SECONDS");
    }
    return new Job(
        arguments[1],
        arguments[2],
        Integer.parseInt(arguments[3]),
        Integer.parseInt(arguments[4]),
        arguments[5].equals("1"),
        Integer.parseInt(arguments[6]),
        (long) (Double.parseDouble(arguments[7]) * 1e9));
  }
}
