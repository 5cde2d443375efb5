// Headers that nearly every test program includes.

#pragma once

#include <fstream>
#include <random>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tools/precompiled/product.h"
#include "tools/precompiled/shared_suites.h"

#ifdef __clang__
#include "tools/precompiled/engine.h"
#endif
