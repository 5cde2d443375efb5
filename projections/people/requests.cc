#include "projections/people/requests.h"
