/* An order of a graph's operators. Their numbers are not one: the planner adds operators. Pure. */
#pragma once

#include "pipeline/flow/graph.h"

/** List all g->operator_count operators, each after its inputs. @owns the caller */
uint32_t *graph_order(const struct graph *g);
