// The server's allocator ends the process when the system refuses it memory, and says nothing.

#pragma once

namespace api {

// Makes the process log one fatal line first. It does nothing in a program with another allocator.
void ReportOutOfMemory();

}  // namespace api
