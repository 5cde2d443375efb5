#include "engine/base/build_id.h"

#include <algorithm>
#include <span>
#include <string>
#include <vector>

#include <fcntl.h>
#include <link.h>
#include <sys/auxv.h>

#include "engine/base/checksum.h"
#include "engine/base/disk.h"
#include "engine/base/random.h"
#include "engine/base/sha256.h"

namespace engine::inline libhalo {
namespace {

struct LoadedObject {
  std::string path;  // It is empty for the program.
  std::string build_id;
};

// Each note has a head, a name and a description. The last two are padded to `alignment`.
std::string BuildIdInNotes(std::string_view notes, std::size_t alignment) {
  const auto padded = [alignment](std::size_t size) {
    return (size + alignment - 1) / alignment * alignment;
  };
  constexpr std::string_view kGnu(ELF_NOTE_GNU, sizeof(ELF_NOTE_GNU));
  while (notes.size() >= sizeof(ElfW(Nhdr))) {
    const auto& head = *reinterpret_cast<const ElfW(Nhdr)*>(notes.data());
    const std::size_t description = padded(sizeof(head) + head.n_namesz);
    if (description + head.n_descsz > notes.size()) {
      break;
    }
    if (head.n_type == NT_GNU_BUILD_ID && notes.substr(sizeof(head), head.n_namesz) == kGnu) {
      return std::string(notes.substr(description, head.n_descsz));
    }
    notes.remove_prefix(std::min(notes.size(), padded(description + head.n_descsz)));
  }
  return "";
}

int AddLoadedObject(dl_phdr_info* info, std::size_t /*size*/, void* objects) {
  LoadedObject object{info->dlpi_name, ""};
  for (const ElfW(Phdr) & segment : std::span(info->dlpi_phdr, info->dlpi_phnum)) {
    const std::uintptr_t address = info->dlpi_addr + segment.p_vaddr;
    // The kernel's own library changes with the machine, and has no file.
    if (segment.p_type == PT_LOAD && address == getauxval(AT_SYSINFO_EHDR)) {
      return 0;
    }
    if (segment.p_type == PT_NOTE && object.build_id.empty()) {
      // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers.
      const std::string_view notes(reinterpret_cast<const char*>(address), segment.p_memsz);
      object.build_id = BuildIdInNotes(notes, std::max<std::size_t>(segment.p_align, 4));
    }
  }
  static_cast<std::vector<LoadedObject>*>(objects)->push_back(std::move(object));
  return 0;
}

std::string HashOfFileOrRandom(const std::string& path) {
  const Fd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  Sha256 hash;
  std::string chunk(std::size_t{1} << 20, '\0');
  for (std::uint64_t offset = 0;; offset += chunk.size()) {
    const absl::StatusOr<std::size_t> got = ReadAt(file.get(), chunk.data(), chunk.size(), offset);
    if (!got.ok()) {
      return std::to_string(SystemRandom().NextU64());
    }
    hash.Update({chunk.data(), *got});
    if (*got < chunk.size()) {
      return hash.Finish();
    }
  }
}

}  // namespace

std::uint64_t BuildId() {
  std::vector<LoadedObject> objects;
  dl_iterate_phdr(AddLoadedObject, &objects);
  for (LoadedObject& object : objects) {
    if (object.build_id.empty()) {
      object.build_id = HashOfFileOrRandom(object.path.empty() ? "/proc/self/exe" : object.path);
    }
  }
  // Threads may load libraries in any order.
  std::ranges::sort(objects, {}, &LoadedObject::build_id);
  std::string ids;
  for (const LoadedObject& object : objects) {
    ids += object.build_id;
  }
  return Checksum64(ids);
}

}  // namespace engine::inline libhalo
