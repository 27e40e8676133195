package eventlog.junit;

/**
 * A request that a client has sent.
 *
 * @param api {@code "Produce"}
 * @param version the API version
 * @param clientId the client ID in the request
 * @param body all fields as JSON without spaces: {@code "acks":-1}
 */
public record KafkaRequest(String api, int version, String clientId, String body) {
  static KafkaRequest from(Json json) {
    var fields = json.fields();
    return new KafkaRequest(
        fields.get("api").string(),
        fields.get("version").integer(),
        fields.get("client_id").string(),
        fields.get("body").text());
  }
}
