package eventlog.junit;

import java.io.Closeable;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Queue;

/** One connection of a {@link WasmHost}. */
final class WasmClient {
  final int number;
  private final SocketChannel channel;
  private final SelectionKey key;
  private final Queue<ByteBuffer> waiting = new ArrayDeque<>(); // output not yet written
  private boolean inputOpen = true; // false: the client has closed its side
  private boolean outputOpen = true; // false: close after the pending output

  WasmClient(int number, SocketChannel channel, Selector selector) throws IOException {
    this.number = number;
    this.channel = channel;
    key = channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, this);
    try {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    } catch (IOException e) {
      // macOS fails here if the client has disconnected. The next read detects that.
    }
  }

  /** Returns true if there is input to report: bytes in the buffer, or none at end of stream. */
  boolean read(ByteBuffer to) {
    try {
      inputOpen = channel.read(to) >= 0;
    } catch (IOException e) {
      inputOpen = false;
    }
    return !inputOpen || to.position() > 0;
  }

  void add(byte[] bytes, boolean ends) {
    waiting.add(ByteBuffer.wrap(bytes));
    outputOpen = !ends;
  }

  /** Writes as much as the socket accepts. Returns false if both sides have closed. */
  boolean flush() {
    try {
      while (!waiting.isEmpty()) {
        channel.write(waiting.peek());
        if (waiting.peek().hasRemaining()) break;
        waiting.remove();
      }
      if (waiting.isEmpty() && !outputOpen) channel.shutdownOutput();
    } catch (IOException e) {
      waiting.clear(); // the next read detects the disconnect
    }
    int events =
        (inputOpen ? SelectionKey.OP_READ : 0) | (waiting.isEmpty() ? 0 : SelectionKey.OP_WRITE);
    key.interestOps(events);
    if (events == 0 && !outputOpen) close(channel);
    return channel.isOpen();
  }

  /** Closes the connection with a TCP reset. */
  void reset() {
    try {
      channel.setOption(StandardSocketOptions.SO_LINGER, 0);
    } catch (IOException e) {
      // macOS fails here if the client has disconnected.
    }
    close(channel);
  }

  static void close(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // The socket is no longer used.
    }
  }
}
