package eventlog.junit;

import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.common.TopicPartition;

/** Subscribes a test's consumer, and waits until it has joined its group. */
final class Subscription implements ConsumerRebalanceListener {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final CountDownLatch assigned = new CountDownLatch(1);

  private Subscription() {}

  /** Afterwards, the consumer reads from the beginning or from the current end of its partitions. */
  static void start(Consumer<?, ?> consumer, Collection<String> topics, boolean atEnd) {
    var subscription = new Subscription();
    consumer.subscribe(topics, subscription);
    long began = System.nanoTime();
    while (subscription.assigned.getCount() > 0) {
      if (System.nanoTime() - began > TIMEOUT.toNanos()) {
        throw new IllegalStateException("the consumer has not joined its group for " + topics);
      }
      consumer.poll(Duration.ofMillis(10));
    }
    if (atEnd) consumer.seekToEnd(consumer.assignment());
    else consumer.seekToBeginning(consumer.assignment());
    consumer.assignment().forEach(consumer::position); // a seek is lazy
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
    assigned.countDown();
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
}
