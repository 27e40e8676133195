// A program that sends a request to a KafkaServer with its own, differently configured Asio.
#include <asio.hpp>
#include <string>

#include "eventlog/eventlog.h"
#include "eventlog/kafka_server.h"

int main() {
  auto log = eventlog::Log::Open({.memory = true});
  if (!log.ok()) return 1;
  const auto server = eventlog::KafkaServer::Start(*log);
  if (!server.ok()) return 2;
  const std::string address = server->address();

  asio::io_context context;
  asio::ip::tcp::socket socket(context);
  asio::connect(socket, asio::ip::tcp::resolver(context).resolve(
                            "127.0.0.1", address.substr(address.find(':') + 1)));
  asio::write(socket,
              asio::buffer(std::string("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")));
  std::string response(12, ' ');
  asio::async_read(socket, asio::buffer(response), [](auto /*error*/, auto /*bytes*/) {});
  context.run();
  return response == "HTTP/1.1 200" ? 0 : 3;
}
