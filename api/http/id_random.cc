#include "api/http/id_random.h"

#include <array>
#include <cstring>

namespace api {
namespace {

class BufferedRandom final : public engine::Random {
 public:
  void Fill(char* out, std::size_t size) override {
    if (size > buffer_.size()) {
      return engine::SystemRandom().Fill(out, size);
    }
    if (buffer_.size() - used_ < size) {
      engine::SystemRandom().Fill(buffer_.data(), buffer_.size());
      used_ = 0;
    }
    std::memcpy(out, buffer_.data() + used_, size);
    used_ += size;
  }

 private:
  std::array<char, 4096> buffer_{};
  std::size_t used_ = buffer_.size();
};

}  // namespace

engine::Random& IdRandom() {
  thread_local BufferedRandom random;
  return random;
}

}  // namespace api
