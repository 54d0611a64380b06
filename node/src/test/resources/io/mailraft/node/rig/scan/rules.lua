-- X-Action: ACTION [TEXT] sets the action, X-Milter: JSON the changes, and X-Body: TEXT the body.
local ucl = require "ucl"

rspamd_config:register_symbol {
  name = "ORDERS",
  type = "prefilter",
  callback = function(task)
    local milter = task:get_header("X-Milter")
    if milter then
      local parser = ucl.parser()
      parser:parse_string(milter)
      task:set_milter_reply(parser:get_object())
    end
    local body = task:get_header("X-Body")
    if body then
      task:set_message("Subject: rewritten\r\n\r\n" .. body .. "\r\n")
    end
    if task:get_header("X-Show") then
      local rcpt = {}
      for _, address in ipairs(task:get_recipients("smtp")) do
        table.insert(rcpt, address.addr)
      end
      task:set_milter_reply {
        add_headers = {
          ["X-Seen"] = table.concat({
            task:get_from("smtp")[1].addr, table.concat(rcpt, ","), tostring(task:get_ip()),
            task:get_helo() or "", task:get_user() or "", task:get_request_header("MTA-Tag") and
            tostring(task:get_request_header("MTA-Tag")) or "",
          }, " "),
        },
      }
    end
    local action = task:get_header("X-Action")
    if action then
      local name, text = action:match("^([^:]+):? ?(.*)$")
      task:set_pre_result(name, text, "orders")
    end
  end,
}
