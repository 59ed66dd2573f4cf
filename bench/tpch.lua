-- Five questions of TPC-H, over Debezium's events of its tables. tpch.sql has them in SQL.
-- They are written in the obvious way: no step drops fields by hand.
-- The largest table is the last source, which gets what the others leave of a batch.
local mill = require "tidemill"

local job, input = mill.job("tpch"), mill.arg("input")

local KEYS = { nation = "n_nationkey", supplier = "s_suppkey", customer = "c_custkey",
   part = "p_partkey", partsupp = { "ps_partkey", "ps_suppkey" }, orders = "o_orderkey",
   lineitem = { "l_orderkey", "l_linenumber" } }

local function rows(name)
   return job:file_stream(input .. name, { format = "json" }):named(name)
      :debezium { key = KEYS[name] }
end

local function result(key, value)
   return { file = mill.arg("output"), table = "result", key = key, value = value, create = true }
end

local function net(l) return l.l_extendedprice * (1 - l.l_discount) end
local function is_late(l) return l.l_receiptdate > l.l_commitdate end

local queries = {}

function queries.q1()
   rows("lineitem"):filter(function(_, l) return l.l_shipdate <= "1998-09-02" end)
      :map_keys { "l_returnflag", "l_linestatus" }
      :running():summarize { qty = mill.sum("l_quantity"), base = mill.sum("l_extendedprice"),
         net = mill.sum(net), charge = mill.sum(function(l) return net(l) * (1 + l.l_tax) end),
         avg_qty = mill.avg("l_quantity"), avg_price = mill.avg("l_extendedprice"),
         avg_disc = mill.avg("l_discount"), n = mill.count() }
      :to_sqlite(result { "l_returnflag", "l_linestatus" })
end

function queries.q3()
   local open = rows("orders"):filter(function(_, o) return o.o_orderdate < "1995-03-15" end)
      :map_keys("o_custkey")
      :join(rows("customer"):filter(function(_, c) return c.c_mktsegment == "BUILDING" end))
      :map_values("left"):map_keys("o_orderkey")
   rows("lineitem"):filter(function(_, l) return l.l_shipdate > "1995-03-15" end)
      :map_keys("l_orderkey"):join(open)
      :map_keys(function(key, v) return { v.right.o_orderdate, key, v.right.o_shippriority } end)
      :running():sum(function(v) return net(v.left) end):top_keys(10)
      :to_sqlite(result({ "o_orderdate", "o_orderkey", "o_shippriority" }, "revenue"))
end

function queries.q9()
   local sellers = rows("supplier"):map_keys("s_nationkey"):join(rows("nation"))
      :map_keys(function(_, v) return v.left.s_suppkey end)
   local part, partsupp, orders = rows("part"), rows("partsupp"), rows("orders")
   rows("lineitem"):map_keys("l_partkey")
      :join(part:filter(function(_, p) return p.p_name:find("green") end))
      :map_values("left"):map_keys { "l_partkey", "l_suppkey" }:join(partsupp)
      :map_keys(function(_, v) return v.left.l_orderkey end):join(orders)
      :map_keys(function(_, v) return v.left.left.l_suppkey end):join(sellers)
      :map_keys(function(_, v)
         return { v.right.right.n_name, v.left.right.o_orderdate:sub(1, 4) }
      end)
      :running():sum(function(v)
         return net(v.left.left.left)
            - v.left.left.right.ps_supplycost * v.left.left.left.l_quantity
      end)
      :to_sqlite(result({ "n_name", "year" }, "profit"))
end

function queries.q13()
   local customer = rows("customer")
   local plain = rows("orders")
      :filter(function(_, o) return not o.o_comment:find("special.*requests") end)
   customer:left_outer_join(plain:map_keys("o_custkey"))
      :running():sum(function(v) return v.right and 1 or 0 end)
      :map_keys(function(_, n) return n end):running():count()
      :to_sqlite(result("orders", "customers"))
end

function queries.q21()
   local sellers = rows("supplier"):map_keys("s_nationkey")
      :join(rows("nation"):filter(function(_, n) return n.n_name == "SAUDI ARABIA" end))
      :map_values("left"):map_keys("s_suppkey")
   local orders, lineitem = rows("orders"), rows("lineitem")
   local alone = lineitem:map_keys("l_orderkey")
      :running():summarize { all = mill.distinct("l_suppkey"),
         late = mill.distinct(function(l) return is_late(l) and l.l_suppkey or nil end) }
      :filter(function(_, n) return n.all > 1 and n.late == 1 end)
   lineitem:filter(function(_, l) return is_late(l) end):map_keys("l_suppkey"):join(sellers)
      :map_keys(function(_, v) return v.left.l_orderkey end)
      :join(orders:filter(function(_, o) return o.o_orderstatus == "F" end)):join(alone)
      :map_keys(function(_, v) return v.left.left.right.s_name end)
      :running():count():top_keys(100)
      :to_sqlite(result("s_name", "n"))
end

queries[mill.arg("query")]()

job:on("batch_completed", function(batch) -- tells the harness when the load is done
   if batch.records > 0 then print("records: " .. batch.records) end
end)

return job
