# Embeds the console's page, with its CSS and scripts inlined, in one C++ array. A string literal
# is limited to 64 KiB.
set(page ${CMAKE_CURRENT_LIST_DIR}/page)
file(READ ${page}/console.html html)
foreach(part console.css text.js log.js partitions.js records.js jobs.js group.js store.js console.js)
  file(READ ${page}/${part} text)
  string(REPLACE "/* ${part} */" "${text}" html "${html}")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page}/${part})
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${page}/console.html)
string(HEX "${html}" html)
string(REGEX REPLACE "(..)" "'\\\\x\\1'," html "${html}")
file(CONFIGURE OUTPUT console_page.inc CONTENT "@html@\n" @ONLY)
