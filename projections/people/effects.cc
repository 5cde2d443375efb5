#include "projections/people/effects.h"
