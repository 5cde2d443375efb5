#include "engine/startup/notes.h"

#include <cstdio>
#include <fstream>
#include <iterator>
#include <sstream>

#include <absl/strings/str_format.h>

#include "engine/base/disk.h"
#include "engine/base/logging.h"
#include "engine/base/status_message.h"

namespace engine::inline libhalo {
namespace {

constexpr char kBuildsNote[] = "/halo-builds";

void ReplaceNote(const std::string& path, const std::string& text) {
  const std::string aside = path + ".tmp";
  std::ofstream file(aside);
  file << text;
  file.close();
  if (file.fail() || std::rename(aside.c_str(), path.c_str()) != 0) {
    Log(Severity::kWarning, "a note beside the snapshots could not be saved",
        {{"why", MessageOf(DiskError("writing " + path))}});
  }
}

std::string PathOfVerified(const std::string& directory, const std::string& lane) {
  return directory + "/halo-verified-" + lane;
}

BuildNames ReadLineOfNames(std::istream& file) {
  std::string line;
  std::getline(file, line);
  std::istringstream names(line);
  return {std::istream_iterator<std::string>(names), std::istream_iterator<std::string>()};
}

std::string LineOfNames(const BuildNames& names) {
  std::string line;
  for (const std::string& name : names) {
    line += (line.empty() ? "" : " ") + name;
  }
  return line + "\n";
}

}  // namespace

VerifiedCursors ReadVerified(const std::string& directory, const std::string& lane) {
  std::ifstream file(PathOfVerified(directory, lane));
  file.imbue(std::locale::classic());
  VerifiedCursors verified;
  std::uint32_t stream = 0;
  for (std::uint64_t position = 0, digest = 0; file >> stream >> position >> digest;) {
    verified[StreamId{stream}] = {StreamId{stream}, Position{position}, Digest{digest}};
  }
  return verified;
}

void NoteVerified(const std::string& directory, const std::string& lane,
                  const VerifiedCursors& verified) {
  std::string text;
  for (const auto& [stream, cursor] : verified) {
    absl::StrAppendFormat(&text, "%d %d %d\n", Raw(stream), Raw(cursor.position),
                          Raw(cursor.digest));
  }
  ReplaceNote(PathOfVerified(directory, lane), text);
}

BuildNames ReadPreviousBuild(const std::string& directory, const BuildNames& own) {
  std::ifstream file(directory + kBuildsNote);
  const BuildNames last = ReadLineOfNames(file);
  return last == own ? ReadLineOfNames(file) : last;
}

void NoteBuilds(const std::string& directory, const BuildNames& own, const BuildNames& previous) {
  ReplaceNote(directory + kBuildsNote, LineOfNames(own) + LineOfNames(previous));
}

}  // namespace engine::inline libhalo
