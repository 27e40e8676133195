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
  private final Queue<ByteBuffer> waiting = new ArrayDeque<>(); // what it has not taken yet
  private boolean sends = true; // false: its end has come
  private boolean gets = true; // false: nothing follows what waits

  WasmClient(int number, SocketChannel channel, Selector selector) throws IOException {
    this.number = number;
    this.channel = channel;
    key = channel.configureBlocking(false).register(selector, SelectionKey.OP_READ, this);
    try {
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    } catch (IOException e) {
      // macOS says here that it has gone, which reading finds.
    }
  }

  /** Whether there is news: bytes in the buffer, or none for its end. */
  boolean read(ByteBuffer to) {
    try {
      sends = channel.read(to) >= 0;
    } catch (IOException e) {
      sends = false;
    }
    return !sends || to.position() > 0;
  }

  void add(byte[] bytes, boolean ends) {
    waiting.add(ByteBuffer.wrap(bytes));
    gets = !ends;
  }

  /** Sends what the client takes now. False: both sides have ended the connection; it is closed. */
  boolean flush() {
    try {
      while (!waiting.isEmpty()) {
        channel.write(waiting.peek());
        if (waiting.peek().hasRemaining()) break;
        waiting.remove();
      }
      if (waiting.isEmpty() && !gets) channel.shutdownOutput();
    } catch (IOException e) {
      waiting.clear(); // reading finds its end
    }
    int events =
        (sends ? SelectionKey.OP_READ : 0) | (waiting.isEmpty() ? 0 : SelectionKey.OP_WRITE);
    key.interestOps(events);
    if (events == 0 && !gets) close(channel);
    return channel.isOpen();
  }

  static void close(Closeable socket) {
    try {
      socket.close();
    } catch (IOException e) {
      // Nothing is sent by it any more.
    }
  }
}
