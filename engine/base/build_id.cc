#include "engine/base/build_id.h"

#include <algorithm>
#include <set>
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

// Halo reaches its databases through these. A table's function does no I/O, so it needs none.
constexpr std::string_view kDatabaseLibraries[] = {"libpq.", "libpqxx", "librocksdb.",
                                                   "libsqlite3.", "libssl."};

struct LoadedObject {
  bool IsNamed(const std::string& name) const {
    return path == name || (!name.empty() && (soname == name || path.ends_with("/" + name)));
  }

  std::string path;  // It is empty for the program.
  std::string build_id = {};
  std::string soname = {};
  std::vector<std::string> needed = {};
  bool has_halo = false;
};
using ObjectSet = std::set<const LoadedObject*>;

template <class Object>
const Object* ObjectAt(std::uintptr_t address) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the loader gives addresses as numbers.
  return reinterpret_cast<const Object*>(address);
}

void ReadLibraryNames(std::span<const ElfW(Dyn)> entries, std::uintptr_t base,
                      LoadedObject& object) {
  entries = {entries.begin(), std::ranges::find(entries, DT_NULL, &ElfW(Dyn)::d_tag)};
  const auto table = std::ranges::find(entries, DT_STRTAB, &ElfW(Dyn)::d_tag);
  if (table == entries.end()) {
    return;
  }
  // Only some loaders add the base to this address.
  const char* const names =
      ObjectAt<char>(table->d_un.d_ptr + (table->d_un.d_ptr < base ? base : 0));
  for (const ElfW(Dyn) & entry : entries) {
    if (entry.d_tag == DT_NEEDED) {
      object.needed.emplace_back(names + entry.d_un.d_val);
    } else if (entry.d_tag == DT_SONAME) {
      object.soname = names + entry.d_un.d_val;
    }
  }
}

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
  LoadedObject object{info->dlpi_name};
  const auto halo = reinterpret_cast<std::uintptr_t>(&AddLoadedObject);
  for (const ElfW(Phdr) & segment : std::span(info->dlpi_phdr, info->dlpi_phnum)) {
    const std::uintptr_t address = info->dlpi_addr + segment.p_vaddr;
    // The kernel's own library changes with the machine, and has no file.
    if (segment.p_type == PT_LOAD && address == getauxval(AT_SYSINFO_EHDR)) {
      return 0;
    }
    if (segment.p_type == PT_LOAD && halo >= address && halo < address + segment.p_memsz) {
      object.has_halo = true;
    }
    if (segment.p_type == PT_DYNAMIC) {
      ReadLibraryNames({ObjectAt<ElfW(Dyn)>(address), segment.p_memsz / sizeof(ElfW(Dyn))},
                       info->dlpi_addr, object);
    }
    if (segment.p_type == PT_NOTE && object.build_id.empty()) {
      const std::string_view notes(ObjectAt<char>(address), segment.p_memsz);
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

bool IsDatabaseOfHalo(const LoadedObject& user, const std::string& name) {
  return user.has_halo && std::ranges::any_of(kDatabaseLibraries, [&name](std::string_view start) {
           return name.starts_with(start);
         });
}

// Adds the libraries with that name and all that they need, except Halo's own databases.
void AddWithNeeds(const std::vector<LoadedObject>& all, const std::string& name, ObjectSet& set) {
  for (const LoadedObject& object : all) {
    if (!object.IsNamed(name) || !set.insert(&object).second) {
      continue;
    }
    for (const std::string& needed : object.needed) {
      if (!IsDatabaseOfHalo(object, needed)) {
        AddWithNeeds(all, needed, set);
      }
    }
  }
}

// A library is left out only if every way to it leads through one of Halo's databases. So one that
// nothing names, such as a plug-in, stays in with all that it needs.
ObjectSet ObjectsOfProgram(const std::vector<LoadedObject>& all) {
  ObjectSet of_databases;
  for (const LoadedObject& object : all) {
    for (const std::string& needed : object.needed) {
      if (IsDatabaseOfHalo(object, needed)) {
        AddWithNeeds(all, needed, of_databases);
      }
    }
  }
  ObjectSet of_program;
  for (const LoadedObject& object : all) {
    if (!of_databases.contains(&object)) {
      AddWithNeeds(all, object.path, of_program);
    }
  }
  return of_program;
}

}  // namespace

std::uint64_t BuildId() {
  std::vector<LoadedObject> objects;
  dl_iterate_phdr(AddLoadedObject, &objects);
  std::multiset<std::string> sorted;  // Threads may load libraries in any order.
  for (const LoadedObject* object : ObjectsOfProgram(objects)) {
    sorted.insert(object->build_id.empty()
                      ? HashOfFileOrRandom(object->path.empty() ? "/proc/self/exe" : object->path)
                      : object->build_id);
  }
  std::string ids;
  for (const std::string& id : sorted) {
    ids += id;
  }
  return Checksum64(ids);
}

}  // namespace engine::inline libhalo
