/** Identifies a set of records, so that a reader's set can be compared with a writer's. */
record Tally(long count, long sumOfNumbers) {
  Tally plus(Tally other) {
    return new Tally(count + other.count, sumOfNumbers + other.sumOfNumbers);
  }

  void printThroughput(long timedRecords, long nanos) {
    System.out.println("= " + timedRecords + " " + nanos / 1e9 + " " + count + " " + sumOfNumbers);
  }
}
