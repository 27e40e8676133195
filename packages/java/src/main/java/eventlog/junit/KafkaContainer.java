package eventlog.junit;

import com.github.dockerjava.api.DockerClient;
import com.github.dockerjava.api.command.CreateContainerCmd;
import com.github.dockerjava.api.model.PortBinding;
import java.time.Duration;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.testcontainers.containers.Network;
import org.testcontainers.containers.output.OutputFrame;
import org.testcontainers.containers.wait.strategy.WaitStrategy;
import org.testcontainers.images.ImagePullPolicy;
import org.testcontainers.lifecycle.Startable;
import org.testcontainers.lifecycle.Startables;
import org.testcontainers.utility.DockerImageName;

/**
 * Replaces the Kafka containers of Testcontainers 1.20 and later with an in-memory broker, and needs
 * no Docker. It requires Testcontainers' Kafka module, whose class it extends so that Spring Boot's
 * {@code @ServiceConnection} recognizes it.
 *
 * <p>Environment variables such as {@code KAFKA_NUM_PARTITIONS} are broker settings. The first port
 * binding selects the port. The image and Docker's other options are ignored, so other containers
 * cannot reach the broker. Methods that need a real container, such as {@code execInContainer},
 * throw UnsupportedOperationException.
 */
public class KafkaContainer extends org.testcontainers.kafka.KafkaContainer {
  private static final String IMAGE = "apache/kafka";

  private volatile Broker broker; // null unless it runs

  public KafkaContainer() {
    super(IMAGE);
  }

  public KafkaContainer(String ignoredImage) {
    this();
  }

  public KafkaContainer(DockerImageName ignoredImage) {
    this();
  }

  /** Returns the running broker, for faults and waits. */
  public Broker broker() {
    Broker running = broker;
    if (running == null) throw new IllegalStateException("the container is not started");
    return running;
  }

  /** Starts an empty broker, unless one is running. */
  @Override
  public synchronized void start() {
    if (broker != null) return;
    Startables.deepStart(getDependencies()).join();
    var starting = new Broker();
    if (!getPortBindings().isEmpty()) {
      var bound = PortBinding.parse(getPortBindings().getFirst()).getBinding().getHostPortSpec();
      if (bound != null) starting = starting.withPort(Integer.parseInt(bound));
    }
    for (var variable : getEnvMap().entrySet()) {
      if (!variable.getKey().startsWith("KAFKA_")) continue;
      starting = starting.withSetting(variable.getKey(), variable.getValue());
    }
    starting.address();
    broker = starting;
  }

  @Override
  public synchronized void stop() {
    if (broker != null) broker.exit();
    broker = null;
  }

  @Override
  public boolean isRunning() {
    return broker != null;
  }

  @Override
  public boolean isCreated() {
    return isRunning();
  }

  @Override
  public String getHost() {
    return "127.0.0.1";
  }

  @Override
  public Integer getMappedPort(int port) {
    return Integer.valueOf(broker().address().split(":")[1]);
  }

  @Override
  public String getDockerImageName() {
    return IMAGE;
  }

  @Override
  public String getContainerName() {
    return toString();
  }

  @Override
  public String toString() {
    return "eventlog-" + Integer.toHexString(hashCode());
  }

  /** Returns an empty text. */
  @Override
  public String getLogs() {
    return "";
  }

  @Override
  public DockerClient getDockerClient() {
    throw new UnsupportedOperationException(
        "this broker is not a container; for an outage, call broker().stopBroker(1)");
  }

  @Override
  public KafkaContainer withListener(String listener) {
    throw new UnsupportedOperationException("other containers cannot reach an in-memory broker");
  }

  @Override
  public KafkaContainer withListener(String listener, Supplier<String> advertised) {
    return withListener(listener);
  }

  /** Ignored. */
  public KafkaContainer withKraft() {
    return this;
  }

  /** Ignored. */
  public KafkaContainer withEmbeddedZookeeper() {
    return this;
  }

  // The remaining methods only narrow the return type.

  @Override
  public KafkaContainer withEnv(String name, String value) {
    return (KafkaContainer) super.withEnv(name, value);
  }

  @Override
  public KafkaContainer withEnv(Map<String, String> variables) {
    return (KafkaContainer) super.withEnv(variables);
  }

  @Override
  public KafkaContainer dependsOn(Startable... others) {
    return (KafkaContainer) super.dependsOn(others);
  }

  @Override
  public KafkaContainer withCreateContainerCmdModifier(Consumer<CreateContainerCmd> modifier) {
    return (KafkaContainer) super.withCreateContainerCmdModifier(modifier);
  }

  @Override
  public KafkaContainer withExposedPorts(Integer... ports) {
    return (KafkaContainer) super.withExposedPorts(ports);
  }

  @Override
  public KafkaContainer withImagePullPolicy(ImagePullPolicy policy) {
    return (KafkaContainer) super.withImagePullPolicy(policy);
  }

  @Override
  public KafkaContainer withLabel(String name, String value) {
    return (KafkaContainer) super.withLabel(name, value);
  }

  @Override
  public KafkaContainer withLogConsumer(Consumer<OutputFrame> consumer) {
    return (KafkaContainer) super.withLogConsumer(consumer);
  }

  @Override
  public KafkaContainer withNetwork(Network network) {
    return (KafkaContainer) super.withNetwork(network);
  }

  @Override
  public KafkaContainer withNetworkAliases(String... aliases) {
    return (KafkaContainer) super.withNetworkAliases(aliases);
  }

  @Override
  public KafkaContainer withReuse(boolean reusable) {
    return (KafkaContainer) super.withReuse(reusable);
  }

  @Override
  public KafkaContainer withStartupAttempts(int attempts) {
    return (KafkaContainer) super.withStartupAttempts(attempts);
  }

  @Override
  public KafkaContainer withStartupTimeout(Duration timeout) {
    return (KafkaContainer) super.withStartupTimeout(timeout);
  }

  @Override
  public KafkaContainer waitingFor(WaitStrategy strategy) {
    return (KafkaContainer) super.waitingFor(strategy);
  }
}
