// The measurements of the growth benchmark, each on server processes over a new Postgres database.
// All block, and end the program on an error.

#pragma once

#include "bench/growth/series.h"

namespace bench {

// A start without a snapshot. Half the records are resources of the fleet, half their conditions.
Point GrowRecords(std::size_t records);
// Launching and enrolling all of them, over 64 connections to two replicas.
Point GrowDevices(std::size_t devices);
// The median wait of so many connections that read one resource at `latest` without a pause.
Point GrowReaders(std::size_t readers);
// From sending a kill until the last watching gateway has the list.
Point GrowWatchers(std::size_t watchers);
// From sending a write until every replica, one after another, has shown it.
Point GrowReplicas(std::size_t replicas);

}  // namespace bench
