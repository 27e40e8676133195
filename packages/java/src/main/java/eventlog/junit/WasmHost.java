package eventlog.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.dylibso.chicory.runtime.HostFunction;
import com.dylibso.chicory.runtime.ImportValues;
import com.dylibso.chicory.runtime.Instance;
import com.dylibso.chicory.wasi.WasiOptions;
import com.dylibso.chicory.wasi.WasiPreview1;
import com.dylibso.chicory.wasm.types.FunctionType;
import com.dylibso.chicory.wasm.types.ValType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Provides the sockets for broker.wasm, which Chicory has compiled to classes, and serves them on a
 * thread of this JVM. src/test_broker/wasm/exports.cc describes the functions that it calls.
 */
final class WasmHost implements Server {
  private static final String HOST = "127.0.0.1";
  private static final int MAX_BROKERS = 100;
  private static final int RESET = 2; // of src/test_broker/wasm/host.h
  private static final int STACK_BYTES = 16 << 20;

  private final ByteArrayOutputStream errors = new ByteArrayOutputStream();
  private final CompletableFuture<String> end = new CompletableFuture<>();
  private final Map<Integer, WasmClient> clients = new HashMap<>();
  private final Map<Integer, ServerSocketChannel> servers = new HashMap<>();
  private final ByteBuffer input = ByteBuffer.allocate(1 << 18);
  private final Selector selector = Selector.open();
  private final HeapShare heap = new HeapShare(); // guarded by this
  private Instance wasm; // guarded by this; null after the broker has exited
  private long limit; // guarded by this; the last argument of limit_memory
  private volatile boolean isStopping;
  private String address;

  private WasmHost() throws IOException {
    var system = WasiOptions.builder().withStderr(errors).build();
    var type = FunctionType.of(Collections.nCopies(4, ValType.I32), List.of());
    var ofPort = FunctionType.of(List.of(ValType.I32, ValType.I32), List.of());
    var imports =
        ImportValues.builder()
            .addFunction(WasiPreview1.builder().withOptions(system).build().toHostFunctions())
            .addFunction(new HostFunction("host", "send", type, this::send))
            .addFunction(new HostFunction("host", "listen", ofPort, this::setListening));
    wasm =
        Instance.builder(WasmBroker.load())
            .withMachineFactory(WasmBroker::create)
            .withImportValues(imports.build())
            .withMemoryFactory(HeapShare::createMemory)
            .withStart(false)
            .build();
    call("_initialize");
  }

  static WasmHost start(List<String> options) throws IOException {
    var host = new WasmHost();
    try {
      host.startBroker(options);
    } catch (IOException | RuntimeException e) {
      host.release();
      throw e;
    }
    Thread.ofPlatform().name("eventlog-broker").stackSize(STACK_BYTES).daemon().start(host::serve);
    return host;
  }

  @Override
  public String address() {
    return address;
  }

  @Override
  public boolean recycle() {
    synchronized (this) {
      if (wasm != null && !heap.isLarge()) return true;
    }
    stop();
    return false;
  }

  @Override
  public void stop() {
    isStopping = true;
    selector.wakeup();
    end.join();
  }

  @Override
  public synchronized void requireMemory(long bytes) {
    if (wasm == null || call("used_memory") + bytes <= heap.limit()) return;
    throw new IllegalStateException(
        "cannot store the records: " + HeapShare.describe(heap.limit()));
  }

  @Override
  public synchronized Optional<String> takeMemoryError() {
    if (wasm == null || call("take_rejections") == 0) return Optional.empty();
    return Optional.of("a producer's records were rejected: " + HeapShare.describe(limit));
  }

  @Override
  public Optional<String> exitReason() {
    return Optional.ofNullable(end.copy().completeOnTimeout(null, 1, TimeUnit.SECONDS).join());
  }

  private void startBroker(List<String> options) throws IOException {
    int brokers = 1;
    int firstPort = 0;
    for (String option : options) {
      String value = option.substring(option.indexOf('=') + 1);
      if (option.startsWith("--brokers=")) {
        brokers = Integer.parseInt(value);
      } else if (option.startsWith("--listen=")) {
        firstPort = Integer.parseInt(value.substring(value.indexOf(':') + 1));
      } else if (option.startsWith("--num-partitions=")) {
        call("set_num_partitions", Integer.parseInt(value));
      } else if (option.equals("--no-auto-create-topics")) {
        call("disable_auto_create");
      } else {
        byte[] text = option.getBytes(UTF_8);
        call("add_option", put(text, text.length));
      }
    }
    int ports = Math.min(brokers, MAX_BROKERS) + (brokers > 1 ? 1 : 0);
    for (int i = 0; i < ports; i++) {
      // The second port is broker 1's own. Broker 2 follows the first port.
      int port = listen(firstPort == 0 || i == 1 ? 0 : firstPort + Math.max(i - 1, 0));
      if (address == null) address = HOST + ":" + port;
      call("add_port", port);
    }
    int wrong = call("start", brokers);
    if (wrong == 0) return;
    throw new IllegalStateException(
        "the broker cannot start: " + wasm.memory().readCString(wrong, UTF_8));
  }

  private int listen(int wanted) throws IOException {
    var server = ServerSocketChannel.open();
    server.configureBlocking(false).register(selector, SelectionKey.OP_ACCEPT);
    int port = server.bind(new InetSocketAddress(HOST, wanted), 1024).socket().getLocalPort();
    servers.put(port, server);
    return port;
  }

  private long[] setListening(Instance from, long... values) {
    try {
      if (values[1] != 0) {
        listen((int) values[0]);
      } else {
        servers.remove((int) values[0]).close();
        selector.selectNow(); // a registered socket stays open until the next selection
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return null;
  }

  private void serve() {
    String reason = "it was stopped after its test";
    try {
      while (!isStopping) {
        updateLimit();
        int nextMs = call("run");
        if (nextMs == 0) selector.selectNow();
        else selector.select(nextMs);
        for (SelectionKey key : selector.selectedKeys()) handle(key);
        selector.selectedKeys().clear();
      }
    } catch (IOException | RuntimeException | Error e) {
      releaseMemory(); // first, because the heap may be full
      reason = (errors.toString(UTF_8) + e).strip();
    } finally {
      release();
      end.complete(reason);
    }
  }

  /** The limit changes when other brokers grow or exit. */
  private synchronized void updateLimit() {
    if (limit == heap.limit()) return;
    limit = heap.limit();
    byte[] message = HeapShare.describe(limit).getBytes(UTF_8);
    call("limit_memory", limit, put(message, message.length));
  }

  private void handle(SelectionKey key) throws IOException {
    if (!key.isValid()) return;
    if (key.channel() instanceof ServerSocketChannel server) {
      SocketChannel channel = accept(server);
      if (channel == null) return;
      int number = call("connect", server.socket().getLocalPort());
      clients.put(number, new WasmClient(number, channel, selector));
      return;
    }
    var client = (WasmClient) key.attachment();
    if (key.isReadable() && client.read(input.clear())) {
      call("receive", client.number, put(input.array(), input.position()));
    }
    if (!client.flush()) clients.remove(client.number);
  }

  /** Returns null if the client has disconnected, or must wait for a free file descriptor. */
  private static SocketChannel accept(ServerSocketChannel server) {
    try {
      return server.accept();
    } catch (IOException e) {
      LockSupport.parkNanos(50_000_000);
      return null;
    }
  }

  private long[] send(Instance from, long... values) {
    WasmClient client = clients.get((int) values[0]);
    if (values[3] == RESET) {
      clients.remove(client.number).reset();
      return null;
    }
    client.add(from.memory().readBytes((int) values[1], (int) values[2]), values[3] != 0);
    if (!client.flush()) clients.remove(client.number);
    return null;
  }

  private synchronized int call(String name, long... values) {
    long[] results = wasm.export(name).apply(values);
    heap.setPages(wasm.memory().pages());
    return results == null || results.length == 0 ? 0 : (int) results[0];
  }

  private synchronized int put(byte[] bytes, int size) {
    int room = call("room", size);
    wasm.memory().write(room, bytes, 0, size);
    return size;
  }

  private synchronized void releaseMemory() {
    wasm = null;
    heap.setPages(0);
  }

  private void release() {
    releaseMemory();
    clients.clear();
    for (SelectionKey key : selector.keys()) WasmClient.close(key.channel());
    WasmClient.close(selector);
  }
}
