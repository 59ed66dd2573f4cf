-- The questions of tpch.lua, for SQLite. They follow TPC-H. The key breaks ties under a limit.

-- q1
select l_returnflag, l_linestatus, sum(l_quantity) qty, sum(l_extendedprice) base,
  sum(l_extendedprice * (1 - l_discount)) net, sum(l_extendedprice * (1 - l_discount) * (1 + l_tax))
    charge,
  avg(l_quantity) avg_qty, avg(l_extendedprice) avg_price, avg(l_discount) avg_disc, count(*) n
from lineitem where l_shipdate <= '1998-09-02' group by 1, 2;

-- q3
select o_orderdate, o_orderkey, o_shippriority, sum(l_extendedprice * (1 - l_discount)) revenue
from lineitem join orders on o_orderkey = l_orderkey join customer on c_custkey = o_custkey
where c_mktsegment = 'BUILDING' and o_orderdate < '1995-03-15' and l_shipdate > '1995-03-15'
group by 1, 2, 3 order by revenue desc, 1, 2 limit 10;

-- q9
select n_name, substr(o_orderdate, 1, 4) year, sum(l_extendedprice * (1 - l_discount) -
    ps_supplycost * l_quantity) profit
from lineitem join part on p_partkey = l_partkey join partsupp on ps_partkey = l_partkey and
    ps_suppkey = l_suppkey
  join orders on o_orderkey = l_orderkey join supplier on s_suppkey = l_suppkey join nation on
    n_nationkey = s_nationkey
where p_name like '%green%' group by 1, 2;

-- q13
select orders, count(*) customers from (select count(o_orderkey) orders from customer
  left join orders on o_custkey = c_custkey and o_comment not like '%special%requests%' group by
    c_custkey) group by 1;

-- q21
select s_name, count(*) n from lineitem a join supplier on s_suppkey = l_suppkey
  join nation on n_nationkey = s_nationkey join orders on o_orderkey = l_orderkey
where o_orderstatus = 'F' and l_receiptdate > l_commitdate and n_name = 'SAUDI ARABIA'
  and exists (select 1 from lineitem where l_orderkey = a.l_orderkey and l_suppkey <> a.l_suppkey)
  and not exists (select 1 from lineitem where l_orderkey = a.l_orderkey and l_suppkey <>
    a.l_suppkey and l_receiptdate > l_commitdate)
group by 1 order by n desc, 1 limit 100;
