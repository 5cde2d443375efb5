// The worker that writes to message-db. Each writer has its own connection, and each account its
// own category. In the load `any`, a write first reads what its process has missed of the account.
// Every other load gets message-db's best case: the writer has an account to itself and remembers
// its version, so a write is one prepared statement.

#include <atomic>
#include <memory>

#include "bench/library/processes/worker.h"
#include "bench/peers/connection.h"

namespace bench {
namespace {

// Returns false if the stream no longer has exactly so many events.
bool AppendAfter(Connection& connection, const std::string& stream, int events) {
  return connection
      .AskUnlessRaised(
          "select write_message(gen_random_uuid()::varchar, $1, 'Booked', $2, null, $3)",
          {stream, R"({"amount": )" + std::to_string(events + 1) + "}", std::to_string(events - 1)})
      .has_value();
}

class MessageDatabase {
 public:
  explicit MessageDatabase(const Assignment& assignment)
      : url_(assignment.url), prefix_(assignment.key_prefix()), is_any_(assignment.load == "any") {}

  Writer NewWriter(int number) {
    const auto connection = std::make_shared<Connection>(url_);
    if (is_any_) {
      return [this, connection, random = std::mt19937(number)]() mutable {
        return CatchUpAndAppend(*connection, static_cast<int>(random() % kAnyAccounts));
      };
    }
    // The benchmark notices a refused append when it counts the stored ones.
    return [connection, stream = StreamOf(number), events = 0]() mutable {
      AppendAfter(*connection, stream, events++);
      return stream;
    };
  }

  static void PrintDeliveries(const Schedule& /*schedule*/) {}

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
  // The category is the part before the dash.
  std::string StreamOf(int account) const { return prefix_ + std::to_string(account) + "-account"; }

  std::string CatchUpAndAppend(Connection& connection, int account) {
    std::string stream = StreamOf(account);
    int events = known_events_[account];
    do {
      events +=
          connection
              .Ask("select data from get_stream_messages($1, $2)", {stream, std::to_string(events)})
              .size();
    } while (!AppendAfter(connection, stream, events));
    known_events_[account] = events + 1;
    return stream;
  }

  const std::string url_;
  const std::string prefix_;
  const bool is_any_;
  std::vector<std::atomic<int>> known_events_ = std::vector<std::atomic<int>>(kAnyAccounts);
};

}  // namespace
}  // namespace bench

int main(int argc, char** argv) {
  return bench::RunWorker<bench::MessageDatabase>({argv + 1, argv + argc});
}
