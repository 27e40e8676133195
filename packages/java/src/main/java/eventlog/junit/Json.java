package eventlog.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A JSON value, as text. This minimal implementation suffices for the broker's responses, and
 * avoids imposing a JSON library on test suites.
 */
record Json(String text) {
  private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(.{4})|(.))");
  private static final Pattern SPECIAL = Pattern.compile("[\"\\\\\\x00-\\x1f]");

  Json {
    text = text.strip();
  }

  /** Encodes maps, lists, strings, bytes, numbers, booleans, null and other Json values. */
  static Json of(Object value) {
    return switch (value) {
      case Map<?, ?> fields ->
          new Json(
              fields.entrySet().stream()
                  .map(field -> of(field.getKey()) + ":" + of(field.getValue()))
                  .collect(joining(",", "{", "}")));
      case List<?> elements ->
          new Json(elements.stream().map(Json::of).map(Json::text).collect(joining(",", "[", "]")));
      case byte[] bytes -> of(Map.of("base64", Base64.getEncoder().encodeToString(bytes)));
      case String string ->
          new Json('"' + SPECIAL.matcher(requireUnicode(string)).replaceAll(Json::escape) + '"');
      case null, default -> new Json(String.valueOf(value));
    };
  }

  /** Returns the string. Throws IllegalArgumentException if UTF-8 cannot represent it. */
  static String requireUnicode(String string) {
    for (int at = 0; at < string.length(); at = string.offsetByCodePoints(at, 1)) {
      if (Character.getType(string.codePointAt(at)) != Character.SURROGATE) continue;
      throw new IllegalArgumentException(
          "cannot encode a string as UTF-8: it has an unpaired surrogate at index " + at);
    }
    return string;
  }

  byte[] utf8() {
    return text.getBytes(UTF_8);
  }

  /** Returns the elements of an array, or the alternating names and values of an object. */
  List<Json> elements() {
    var elements = new ArrayList<Json>();
    int depth = 0;
    int from = 1;
    for (int at = 0; at < text.length(); at++) {
      char letter = text.charAt(at);
      if (letter == '"') {
        while (text.charAt(++at) != '"') {
          if (text.charAt(at) == '\\') at++;
        }
      } else if (letter == '[' || letter == '{') {
        depth++;
      } else if (letter == ']' || letter == '}') {
        depth--;
      }
      boolean ends = depth == 0 || (depth == 1 && (letter == ',' || letter == ':'));
      if (ends && at > from) elements.add(new Json(text.substring(from, at)));
      if (ends) from = at + 1;
    }
    return elements;
  }

  /** The fields of an object. */
  Map<String, Json> fields() {
    var fields = new HashMap<String, Json>();
    for (var next = elements().iterator(); next.hasNext(); ) {
      fields.put(next.next().string(), next.next());
    }
    return fields;
  }

  String string() {
    return ESCAPE.matcher(text.substring(1, text.length() - 1)).replaceAll(Json::unescape);
  }

  /** Decodes a string, or an object like {@code {"base64": "AP8="}}, to bytes. */
  byte[] bytes() {
    if (text.equals("null")) return null;
    if (text.startsWith("\"")) return string().getBytes(UTF_8);
    return Base64.getDecoder().decode(fields().get("base64").string());
  }

  int integer() {
    return Math.toIntExact(number());
  }

  long number() {
    return Long.parseLong(text);
  }

  @Override
  public String toString() {
    return text;
  }

  private static String escape(MatchResult special) {
    return String.format("\\\\u%04x", (int) special.group().charAt(0));
  }

  private static String unescape(MatchResult escape) {
    if (escape.group(1) != null) {
      char letter = (char) Integer.parseInt(escape.group(1), 16);
      return Matcher.quoteReplacement(String.valueOf(letter));
    }
    return switch (escape.group(2)) {
      case "b" -> "\b";
      case "f" -> "\f";
      case "n" -> "\n";
      case "r" -> "\r";
      case "t" -> "\t";
      default -> Matcher.quoteReplacement(escape.group(2));
    };
  }
}
