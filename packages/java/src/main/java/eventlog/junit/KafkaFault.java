package eventlog.junit;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * A fault that a broker injects, and the requests that it applies to: {@code
 * KafkaFault.on("Produce").times(2).error("NOT_LEADER_OR_FOLLOWER")}. Each of these methods returns
 * a copy with one field changed. Without an error the broker executes the request.
 *
 * @param api the API to match, {@code "Produce"}; empty: all except ApiVersions, which a client
 *     sends first
 * @param topic the topic to affect, without the request's other topics; empty: any
 * @param clientId the client to match; empty: any
 * @param times the number of requests; {@link Integer#MAX_VALUE}: all, until {@link Broker#heal}
 * @param error the Kafka error to respond with; empty: none
 * @param delay the delay of the response, in real time
 * @param disconnect whether to close the connection instead of responding
 * @param broker the broker to match; 0: any
 * @param partition the partition of {@code topic} to affect; null: any
 */
public record KafkaFault(
    String api,
    String topic,
    String clientId,
    int times,
    String error,
    Duration delay,
    boolean disconnect,
    int broker,
    Integer partition) {

  /** Matches the next request of this API. Add an error, a delay or a disconnect to it. */
  public static KafkaFault on(String api) {
    return new KafkaFault(api, "", "", 1, "", Duration.ZERO, false, 0, null);
  }

  public KafkaFault topic(String topic) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  public KafkaFault partition(int partition) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  public KafkaFault clientId(String clientId) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  public KafkaFault times(int times) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  public KafkaFault error(String error) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  public KafkaFault delay(Duration delay) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  public KafkaFault disconnect(boolean disconnect) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  public KafkaFault broker(int broker) {
    return new KafkaFault(api, topic, clientId, times, error, delay, disconnect, broker, partition);
  }

  static KafkaFault from(Json json) {
    var fields = json.fields();
    return new KafkaFault(
        fields.get("api").string(),
        fields.get("topic").string(),
        fields.get("client_id").string(),
        fields.get("times").integer(),
        fields.get("error").string(),
        Duration.ofMillis(fields.get("delay_ms").number()),
        Boolean.parseBoolean(fields.get("disconnect").text()),
        fields.get("broker").integer(),
        fields.containsKey("partition") ? fields.get("partition").integer() : null);
  }

  Map<String, Object> fields() {
    var fields = new HashMap<String, Object>();
    fields.putAll(Map.of("api", api, "topic", topic, "client_id", clientId, "broker", broker));
    fields.putAll(Map.of("times", times, "error", error, "disconnect", disconnect));
    fields.put("delay_ms", delay.toMillis());
    if (partition != null) fields.put("partition", partition);
    return fields;
  }
}
