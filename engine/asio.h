// The calls of a Store (engine/store.h) as asynchronous operations of Boost.Asio 1.81 or newer.
// Only programs that include this header need Boost. docs/library/callbacks.md is its manual.
//
// Each function takes a completion token last, and returns an awaitable without one. The handler
// runs exactly once, on its own executor, which has work until then. Stop the store before you
// destroy the executor's context, and keep the Store until its operations have completed.
//
// Asio's cancellation of any type ends Read and Next with kCancelled. The other operations go on,
// because they may change the store. They end with their timeout or with Store::Stop.
//
// g++ 12.2 destroys a lambda or a `{...}` twice if you write it inside the operand of co_await. So
// give your function and your options a name first.

#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include <boost/asio/append.hpp>
#include <boost/asio/associated_cancellation_slot.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "engine/base/mutex.h"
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

// An operation that can complete before its call of the store has ended. Thread-safe.
//
// The store cannot withdraw a call, so a cancelled one still counts towards max_calls. The next
// operation that asks the same question therefore waits for the end of that call, and only then
// makes its own. So a loop that cancels again and again has one call in flight.
template <class Result>
class Cancellable : public std::enable_shared_from_this<Cancellable<Result>> {
 public:
  // It makes the call, whose callback must call End.
  using Call = absl::AnyInvocable<void(std::shared_ptr<Cancellable>)>;

  // An operation never waits for a call whose `until` is later than its own.
  Cancellable(const Store& store, std::string question, Deadline until, Call call,
              Store::Callback<Result> done)
      : key_({std::addressof(store.runtime()), std::move(question)}, until),
        call_(std::move(call)),
        done_(std::move(done)) {}

  template <class Slot>
  void Start(Slot slot) {
    if (slot.is_connected()) {
      slot.assign([weak = this->weak_from_this()](boost::asio::cancellation_type type) {
        if (const auto self = weak.lock(); self && type != boost::asio::cancellation_type::none) {
          self->Cancel();
        }
      });
    }
    if (!slot.is_connected() || !WaitForCancelledCall()) {
      call_(this->shared_from_this());
    }
  }

  // Returns false if the operation was cancelled. Otherwise only End can complete it from now on.
  bool Claim() {
    const MutexLock lock(Shared().mutex);
    is_claimed_ = !is_cancelled_;
    return is_claimed_;
  }

  void End(bool is_stopped, Result result) {
    if (Claim()) {
      return std::exchange(done_, nullptr)(std::move(result));
    }
    const std::shared_ptr<Cancellable> next = TakeNext();
    if (next != nullptr && is_stopped) {  // The store may be closing, so it gets no further call.
      next->End(is_stopped, std::move(result));
    } else if (next != nullptr) {
      next->call_(next);
    }
  }

 private:
  using Key = std::pair<std::pair<const Runtime*, std::string>, Deadline>;
  using Calls = std::multimap<Key, Cancellable*>;
  struct Cancelled {
    Mutex mutex;  // It also guards the changing members of all operations.
    Calls calls;  // These are in flight, and no operation waits for them.
  };
  static Cancelled& Shared() {
    static auto* const shared = new Cancelled();
    return *shared;
  }

  bool WaitForCancelledCall() {
    const MutexLock lock(Shared().mutex);
    auto found = Shared().calls.upper_bound(key_);
    if (found == Shared().calls.begin() || (--found)->first.first != key_.first) {
      return false;
    }
    awaited_ = found->second;
    awaited_->next_ = this->shared_from_this();
    Shared().calls.erase(found);
    return true;
  }

  void Cancel() {
    {
      const MutexLock lock(Shared().mutex);
      if (is_claimed_ || std::exchange(is_cancelled_, true)) {
        return;
      }
      Cancellable* const in_flight = awaited_ != nullptr ? awaited_ : this;
      in_flight->next_ = nullptr;
      in_flight->entry_ = Shared().calls.emplace(in_flight->key_, in_flight);
    }
    std::exchange(done_, nullptr)(absl::CancelledError("the operation was cancelled"));
  }

  std::shared_ptr<Cancellable> TakeNext() {
    const MutexLock lock(Shared().mutex);
    if (next_ == nullptr) {
      Shared().calls.erase(entry_);
    } else {
      next_->awaited_ = nullptr;
    }
    return std::move(next_);
  }

  const Key key_;
  Call call_;
  Store::Callback<Result> done_;
  bool is_claimed_ = false;
  bool is_cancelled_ = false;
  Cancellable* awaited_ = nullptr;
  // A cancelled operation whose call is in flight has one of these two.
  std::shared_ptr<Cancellable> next_;
  typename Calls::iterator entry_;
};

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

// Completes with an absl::StatusOr of the outcome's result.
template <class Function, class Token = internal::Awaitable>
auto Execute(Store& store, Function decide, const WriteOptions& options = internal::kNoOptions,
             Token token = Token()) {
  auto start = [&store, decide = std::move(decide), options](auto done, auto /*slot*/) mutable {
    store.ExecuteAsync(std::move(decide), options, std::move(done));
  };
  return internal::Initiate<absl::StatusOr<Store::ResultOf<Function>>>(std::move(start), token);
}

// `read(const Reader&)` runs on a thread of the store. It returns a value that does not point into
// the state, a StatusOr of one, or a Status. The operation completes with that or the store's
// error. `read` never runs after that, so a cancellation is too late once `read` has begun.
template <class Function, class Token = internal::Awaitable>
auto Read(Store& store, Function read, Freshness freshness = Freshness::kLatest,
          std::optional<Duration> timeout = std::nullopt, Token token = Token()) {
  using Result = typename OrError<std::invoke_result_t<Function&, const Reader&>>::Type;
  using Operation = internal::Cancellable<Result>;
  auto start = [&store, read = std::move(read), freshness, timeout](auto done, auto slot) mutable {
    auto owned = std::make_unique<Function>(std::move(read));
    auto call = [&store, read = owned.get(), freshness, timeout](std::shared_ptr<Operation> self) {
      const auto result = std::make_shared<Result>();
      store.ReadAsync(
          [self, read, result](const Reader& state) {
            if (self->Claim()) {
              *result = (*read)(state);
            }
          },
          [self, result](const absl::Status& status) {
            self->End(absl::IsCancelled(status), status.ok() ? std::move(*result) : Result(status));
          },
          freshness, timeout);
    };
    auto end = [owned = std::move(owned), done = std::move(done)](Result result) mutable {
      owned.reset();
      done(std::move(result));
    };
    const std::string question = "read " + std::to_string(static_cast<int>(freshness)) + " " +
                                 std::to_string(timeout.value_or(Duration::zero()).count());
    std::make_shared<Operation>(store, question, Deadline::Infinite(), call, std::move(end))
        ->Start(slot);
  };
  return internal::Initiate<Result>(std::move(start), token);
}

// These two complete with an absl::StatusOr<std::vector<Record>>, as Store::NextAsync does.
template <class Token = internal::Awaitable>
auto Next(Store& store, const std::vector<Stream>& streams, const MergedCheckpoint& after,
          Duration wait, Token token = Token()) {
  using Page = absl::StatusOr<std::vector<Record>>;
  using Operation = internal::Cancellable<Page>;
  auto start = [&store, streams, after, wait](auto done, auto slot) {
    const Deadline until = Deadline::After(std::min<Duration>(wait, std::chrono::years(100)));
    auto call = [&store, streams, after, wait, until](std::shared_ptr<Operation> self) {
      // A call without a wait would give the database the store's whole timeout.
      const Duration left = std::min(wait, std::max(until.Remaining(), Duration(1)));
      store.NextAsync(streams, after, left, [self = std::move(self)](Page page) {
        const bool is_stopped = absl::IsCancelled(page.status());
        self->End(is_stopped, std::move(page));
      });
    };
    std::string question = after.ToString();
    for (const Stream& stream : streams) {
      question += " " + stream.name();
    }
    std::make_shared<Operation>(store, std::move(question), until, std::move(call), std::move(done))
        ->Start(slot);
  };
  return internal::Initiate<Page>(std::move(start), token);
}
template <class Token = internal::Awaitable>
auto Next(Store& store, const Stream& stream, Checkpoint after, Duration wait,
          Token token = Token()) {
  MergedCheckpoint of_one;
  of_one.Set(stream.id(), after);
  return Next(store, std::vector{stream}, of_one, wait, std::move(token));
}

// Runs `call()` on the threads of `pool`, an executor or a context, and completes with what it
// returns. Use it for the calls that always block, such as Purge and History. It must not throw.
template <class Pool, class Function, class Token = internal::Awaitable>
auto RunBlocking(Pool& pool, Function call, Token token = Token()) {
  auto start = [&pool, call = std::move(call)](auto done, auto /*slot*/) mutable {
    boost::asio::post(pool,
                      [call = std::move(call), done = std::move(done)]() mutable { done(call()); });
  };
  return internal::Initiate<std::invoke_result_t<Function&>>(std::move(start), token);
}

}  // namespace engine::asio::inline libhalo
