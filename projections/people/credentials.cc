#include "projections/people/credentials.h"
