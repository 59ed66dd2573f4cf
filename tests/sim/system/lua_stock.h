/*
 * A seed needs dozens of Lua states, and would spend most of its time on loading the engine's
 * modules into them. So the parent of all seeds makes a stock, which each of them inherits.
 */
#pragma once

void lua_stock_fill(void);
