// The calls of a Store (engine/store.h) as asynchronous operations of Boost.Asio 1.81 or newer.
// Only programs that include this header need Boost. docs/library/store.md is its manual.
//
// Each function takes a completion token last, and returns an awaitable without one. The handler
// runs exactly once, on its own executor, which has work until then. Stop the store before you
// destroy the executor's context.
//
// Asio's cancellation of any type ends Read, Query and Next with kCancelled. The other operations
// go on, and end with their timeout or with Store::Stop.
//
// g++ 12.2 destroys a lambda or a `{...}` twice if you write it inside the operand of co_await. So
// give your function and your options a name first.

#pragma once

#include <memory>
#include <optional>
#include <stop_token>
#include <type_traits>
#include <utility>
#include <vector>

#include <boost/asio/append.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "engine/past.h"
#include "engine/store.h"

// These work in a coroutine as HALO_RETURN_IF_ERROR and HALO_ASSIGN_OR_RETURN do in a function.
#define HALO_CO_RETURN_IF_ERROR(expression)                                   \
  do {                                                                        \
    if (absl::Status return_if_error = (expression); !return_if_error.ok()) { \
      co_return return_if_error;                                              \
    }                                                                         \
  } while (false)
#define HALO_CO_ASSIGN_OR_RETURN(declaration, expression) \
  ENGINE_CO_ASSIGN_OR_RETURN(ENGINE_MACRO_JOIN(status_or_, __LINE__), declaration, expression)
#define ENGINE_CO_ASSIGN_OR_RETURN(name, declaration, expression) \
  auto name = (expression);                                       \
  if (!name.ok()) {                                               \
    co_return std::move(name).status();                           \
  }                                                               \
  declaration = *std::move(name)

namespace engine::asio::inline libhalo {
namespace internal {

using Awaitable = boost::asio::use_awaitable_t<>;
// A default argument `{}` would meet the fault of g++ 12.2.
inline const WriteOptions kNoOptions;
inline const ReadOptions kNoReadOptions;

// Returns a token that is stopped when the slot is cancelled.
template <class Slot>
std::stop_token StopTokenOf(Slot slot) {
  if (!slot.is_connected()) {
    return {};
  }
  const std::stop_source source;
  slot.assign([source](boost::asio::cancellation_type type) {
    if (type != boost::asio::cancellation_type::none) {
      source.request_stop();
    }
  });
  return source.get_token();
}

// `start` gets a callback, which any thread may call with the result, and the handler's
// cancellation slot.
template <class Result, class Start, class Token>
auto Initiate(Start start, Token& token) {
  auto initiation = [](auto handler, auto&& begin) {
    auto work = boost::asio::make_work_guard(handler);
    auto slot = boost::asio::get_associated_cancellation_slot(handler);
    std::forward<decltype(begin)>(begin)(
        [handler = std::move(handler), work = std::move(work)](Result result) mutable {
          boost::asio::post(work.get_executor(),
                            boost::asio::append(std::move(handler), std::move(result)));
          work.reset();
        },
        slot);
  };
  return boost::asio::async_initiate<Token, void(Result)>(initiation, token, std::move(start));
}

}  // namespace internal

// Completes with an absl::StatusOr<WriteResult>.
template <class Token = internal::Awaitable>
auto Write(Store& store, Store::Decide decide, const WriteOptions& options = internal::kNoOptions,
           Token token = Token()) {
  auto start = [&store, decide = std::move(decide), options](auto done, auto /*slot*/) mutable {
    store.WriteAsync(std::move(decide), options, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<WriteResult>>(std::move(start), token);
}

// Completes with what Store::Execute returns.
template <class Function, class Token = internal::Awaitable>
auto Execute(Store& store, Function decide, const WriteOptions& options = internal::kNoOptions,
             Token token = Token()) {
  auto start = [&store, decide = std::move(decide), options](auto done, auto /*slot*/) mutable {
    store.ExecuteAsync(std::move(decide), options, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<Store::ResultOf<Function>>>(std::move(start), token);
}

// `read(const Reader&)` runs on a thread for reads, and the operation completes with what
// Store::Query returns. A cancellation is too late once `read` has begun. It replaces
// `options.stop`.
template <class Function, class Token = internal::Awaitable>
auto Query(Store& store, Function read, const ReadOptions& options = internal::kNoReadOptions,
           Token token = Token()) {
  auto start = [&store, read = std::move(read), options = options](auto done, auto slot) mutable {
    options.stop = slot.is_connected() ? internal::StopTokenOf(slot) : options.stop;
    store.QueryAsync(std::move(read), options, std::move(done));
  };
  return internal::Initiate<QueryResult<Function>>(std::move(start), token);
}

// These work as Query. If `read` returns nothing, they complete with an absl::Status.
template <class Function, class Token = internal::Awaitable>
auto Read(Store& store, Function read, const ReadOptions& options, Token token = Token()) {
  auto query = [read = std::move(read)](const Reader& state) mutable {
    if constexpr (std::is_void_v<decltype(read(state))>) {
      read(state);
      return absl::OkStatus();
    } else {
      return read(state);
    }
  };
  return asio::Query(store, std::move(query), options, std::move(token));
}
template <class Function, class Token = internal::Awaitable>
auto Read(Store& store, Function read, Freshness freshness = Freshness::kLatest,
          std::optional<Duration> timeout = std::nullopt, Token token = Token()) {
  return asio::Read(store, std::move(read), ReadOptions{freshness, timeout}, std::move(token));
}

// These complete with what the store's calls of the same names return.
template <class Token = internal::Awaitable>
auto History(Store& store, const Stream& table, const std::string& key,
             const HistoryOptions& options, Token token = Token()) {
  auto start = [&store, table, key, options](auto done, auto /*slot*/) {
    store.HistoryAsync(table, key, options, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<std::vector<Record>>>(std::move(start), token);
}
template <class State, class Token = internal::Awaitable>
auto ReadAsOf(Store& store, const Table<State>& table, const std::string& key, const AsOf& point,
              std::optional<Duration> timeout = std::nullopt, Token token = Token()) {
  auto start = [&store, table, key, point, timeout](auto done, auto /*slot*/) {
    store.ReadAsOfAsync(table, key, point, timeout, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<State>>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto Purge(Store& store, const Stream& table, std::optional<Duration> timeout = std::nullopt,
           Token token = Token()) {
  auto start = [&store, table, timeout](auto done, auto /*slot*/) {
    store.PurgeAsync(table, timeout, std::move(done));
  };
  return internal::Initiate<absl::Status>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto Erase(Store& store, const PersonKeys& keys, const std::string& person,
           std::optional<Duration> timeout = std::nullopt, Token token = Token()) {
  auto start = [&store, keys, person, timeout](auto done, auto /*slot*/) {
    store.EraseAsync(keys, person, timeout, std::move(done));
  };
  return internal::Initiate<absl::Status>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto Id(Store& store, Token token = Token()) {
  auto start = [&store](auto done, auto /*slot*/) { store.IdAsync(std::move(done)); };
  return internal::Initiate<absl::StatusOr<std::string>>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto JobCheckpoint(Store& store, const std::string& name, const Stream& events,
                   Token token = Token()) {
  auto start = [&store, name, events](auto done, auto /*slot*/) {
    store.JobCheckpointAsync(name, events, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<Checkpoint>>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto SkipEvent(Store& store, const std::string& name, const Stream& events, Position event,
               Token token = Token()) {
  auto start = [&store, name, events, event](auto done, auto /*slot*/) {
    store.SkipEventAsync(name, events, event, std::move(done));
  };
  return internal::Initiate<absl::Status>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto ResetJob(Store& store, const std::string& name, const Stream& events, Checkpoint after,
              Token token = Token()) {
  auto start = [&store, name, events, after](auto done, auto /*slot*/) {
    store.ResetJobAsync(name, events, after, std::move(done));
  };
  return internal::Initiate<absl::Status>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto ResetJob(Store& store, const std::string& name, const std::vector<Stream>& events,
              const MergedCheckpoint& after, Token token = Token()) {
  auto start = [&store, name, events, after](auto done, auto /*slot*/) {
    store.ResetJobAsync(name, events, after, std::move(done));
  };
  return internal::Initiate<absl::Status>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto RetryParked(Store& store, const std::string& name, const std::vector<Stream>& events,
                 Token token = Token()) {
  auto start = [&store, name, events](auto done, auto /*slot*/) {
    store.RetryParkedAsync(name, events, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<std::uint64_t>>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto RemoveJob(Store& store, const std::string& name, const std::vector<Stream>& events,
               Token token = Token()) {
  auto start = [&store, name, events](auto done, auto /*slot*/) {
    store.RemoveJobAsync(name, events, std::move(done));
  };
  return internal::Initiate<absl::Status>(std::move(start), token);
}

// Completes with what PastStore::Open returns for an open store.
template <class Token = internal::Awaitable>
auto OpenPast(Store& store, const AsOf& point, std::optional<Duration> timeout = std::nullopt,
              Token token = Token()) {
  auto start = [&store, point, timeout](auto done, auto /*slot*/) {
    PastStore::OpenAsync(store, point, timeout, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<PastStore>>(std::move(start), token);
}

// These two complete with an absl::StatusOr<std::vector<Record>>, as Store::NextAsync does.
template <class Token = internal::Awaitable>
auto Next(Store& store, const Stream& stream, Checkpoint after, Duration wait,
          Token token = Token()) {
  auto start = [&store, stream, after, wait](auto done, auto slot) {
    store.NextAsync(stream, after, wait, std::move(done), internal::StopTokenOf(slot));
  };
  return internal::Initiate<absl::StatusOr<std::vector<Record>>>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto Next(Store& store, const std::vector<Stream>& streams, const MergedCheckpoint& after,
          Duration wait, Token token = Token()) {
  auto start = [&store, streams, after, wait](auto done, auto slot) {
    store.NextAsync(streams, after, wait, std::move(done), internal::StopTokenOf(slot));
  };
  return internal::Initiate<absl::StatusOr<std::vector<Record>>>(std::move(start), token);
}

// Runs `call()` on the threads of `pool`, an executor or a context, and completes with what it
// returns. Use it for the other calls that block, such as Store::Open. It must not throw.
template <class Pool, class Function, class Token = internal::Awaitable>
auto RunBlocking(Pool& pool, Function call, Token token = Token()) {
  auto start = [&pool, call = std::move(call)](auto done, auto /*slot*/) mutable {
    boost::asio::post(pool,
                      [call = std::move(call), done = std::move(done)]() mutable { done(call()); });
  };
  return internal::Initiate<std::invoke_result_t<Function&>>(std::move(start), token);
}

}  // namespace engine::asio::inline libhalo
