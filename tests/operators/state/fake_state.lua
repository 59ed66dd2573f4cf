--- Runs a function of map_with_state for one key, without the engine.
return function(f)
   local state = {}
   function state:get() return self.value end
   function state:update(v) self.value = v end
   function state:remove() self.value = nil end
   function state:wake_at(time) self.timer = time end

   --- Without a record, the timer fires. @return table emitted keys and values, in one list
   function state.call(time, record)
      local emitted = {}
      state.time, state.woke_at = time, not record and time or nil
      f("k", record, state, function(k, v)
         emitted[#emitted + 1] = k
         emitted[#emitted + 1] = v
      end)
      return emitted
   end
   return state
end
