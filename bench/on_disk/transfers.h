// The ledger of the benchmark. A transfer has a random key of 36 bytes and five events. Its state
// is saved in 100 bytes, and has a unique reference and one of 10,000 payees.

#pragma once

#include "engine/base/bytes.h"
#include "engine/base/checksum.h"
#include "engine/store.h"

namespace bench {

inline constexpr std::uint64_t kEventsOfTransfer = 5;
inline constexpr std::size_t kReferenceBytes = 24;
inline constexpr std::size_t kPayeeBytes = 12;
inline constexpr std::size_t kMemoBytes = 48;

struct Transfer {
  bool operator==(const Transfer&) const = default;

  std::string reference;
  std::string payee;
  std::string memo;
  std::uint64_t sum = 0;
  std::uint64_t steps = 0;
};

// Returns hexadecimal digits that look random, and are the same for the same arguments.
inline std::string DigitsOf(char kind, std::uint64_t number, std::size_t size) {
  std::string digits;
  for (std::string seed = kind + std::to_string(number); digits.size() < size; seed += '+') {
    digits += engine::ToHex(engine::Checksum64(seed));
  }
  digits.resize(size);
  return digits;
}

inline std::string KeyOfTransfer(std::uint64_t number) {
  return DigitsOf('k', number, 36);
}

// An event is an amount. The first one goes on with the reference, the payee and the memo.
inline std::string EventOfTransfer(std::uint64_t number, bool is_first) {
  std::string event;
  engine::AppendU64(number % 1000, event);
  if (is_first) {
    event += DigitsOf('r', number, kReferenceBytes) + DigitsOf('p', number % 10'000, kPayeeBytes) +
             DigitsOf('m', number, kMemoBytes);
  }
  return event;
}

inline void ReadTextsOfTransfer(std::string_view texts, Transfer& transfer) {
  transfer.reference = texts.substr(0, kReferenceBytes);
  transfer.payee = texts.substr(kReferenceBytes, kPayeeBytes);
  transfer.memo = texts.substr(kReferenceBytes + kPayeeBytes);
}

inline Transfer EvolveTransfer(Transfer transfer, std::string_view event) {
  transfer.sum += engine::ReadU64(event);
  if (transfer.steps++ == 0) {
    ReadTextsOfTransfer(event.substr(sizeof(std::uint64_t)), transfer);
  }
  return transfer;
}

inline engine::StateCodec<Transfer> CodecOfTransfers() {
  return {.save =
              [](const Transfer& transfer) {
                std::string bytes;
                engine::AppendU64(transfer.sum, bytes);
                engine::AppendU64(transfer.steps, bytes);
                bytes.append(transfer.reference).append(transfer.payee).append(transfer.memo);
                return bytes;
              },
          .load =
              [](std::string_view bytes) {
                Transfer transfer;
                transfer.sum = engine::ReadU64(bytes);
                transfer.steps = engine::ReadU64(bytes.substr(sizeof(std::uint64_t)));
                ReadTextsOfTransfer(bytes.substr(2 * sizeof(std::uint64_t)), transfer);
                return transfer;
              }};
}

struct Transfers {
  const engine::EventTable<Transfer> table{1, "transfers", EvolveTransfer, CodecOfTransfers()};
  const engine::UniqueIndex<Transfer> by_reference{table, "by-reference", &Transfer::reference};
  const engine::Index<Transfer> by_payee{table, "by-payee", &Transfer::payee};
  // It has a row for each transfer, which its first event makes.
  const engine::DerivedTable<Transfer> opened{
      table, "opened",
      [](std::string_view event) { return event.substr(sizeof(std::uint64_t), kReferenceBytes); },
      EvolveTransfer, CodecOfTransfers()};
};

}  // namespace bench
