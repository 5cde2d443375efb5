// Notes are small text files beside the snapshots. Losing one only costs time, so they are not
// synced, and a failure is only logged. The calls block on the disk.

#pragma once

#include <map>
#include <set>
#include <string>

#include "engine/backend/journal.h"

namespace engine::inline libhalo {

// Every row of a stream up to its cursor has been read and checked.
using VerifiedCursors = std::map<StreamId, StreamCursor>;
VerifiedCursors ReadVerified(const std::string& directory, const std::string& lane);
void NoteVerified(const std::string& directory, const std::string& lane,
                  const VerifiedCursors& verified);

// A build is known by the names of what it keeps in the directory. They have no white space.
using BuildNames = std::set<std::string>;
// Returns the last build that has run and is not `own`. It has no names if none was noted.
BuildNames ReadPreviousBuild(const std::string& directory, const BuildNames& own);
void NoteBuilds(const std::string& directory, const BuildNames& own, const BuildNames& previous);

}  // namespace engine::inline libhalo
