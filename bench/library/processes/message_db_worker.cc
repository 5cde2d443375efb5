// The worker that writes to message-db, in its best case whatever the load. Each writer has its own
// connection and category, and remembers its stream's version, so a write is one prepared
// statement.

#include <memory>

#include "bench/library/processes/worker.h"
#include "bench/peers/connection.h"

namespace bench {
namespace {

class MessageDatabase {
 public:
  explicit MessageDatabase(const Assignment& assignment)
      : url_(assignment.url), prefix_(assignment.key_prefix()) {}

  Writer NewWriter(int number) const {
    // The category is the part before the dash.
    return [connection = std::make_shared<Connection>(url_),
            stream = prefix_ + std::to_string(number) + "-account", events = 0]() mutable {
      connection->Ask(
          "select write_message(gen_random_uuid()::varchar, $1, 'Booked', $2, null, $3)",
          {stream, R"({"amount": )" + std::to_string(events + 1) + "}",
           std::to_string(events - 1)});
      ++events;
      return stream;
    };
  }

  WritesByKey CountStored() const {
    const Answer streams = Connection(url_).Ask(
        "select stream_name, count(*) from messages where starts_with(stream_name, $1) group by 1",
        {prefix_});
    WritesByKey stored;
    for (int row = 0; row < streams.size(); ++row) {
      stored.emplace(streams.Text(row, 0), std::stoll(std::string(streams.Text(row, 1))));
    }
    return stored;
  }

 private:
  const std::string url_;
  const std::string prefix_;
};

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunWorker<bench::MessageDatabase>({argv + 1, argv + argc});
}
